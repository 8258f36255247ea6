// Looks up executables.
#pragma once
#include <string>

namespace panal {

// Returns the path of an executable file, searching PATH if `program` has no slash. Returns an empty string
// if there is none.
std::string find_program(const std::string& program);

// Returns the path at which Panal runs one of the programs that it needs, such as crun or nft. The
// distribution's copy in /usr/bin precedes those in PATH. For a program that is missing, the result is the
// path in /usr/bin, where it may still be installed.
std::string required_program_path(const std::string& name);

}  // namespace panal
