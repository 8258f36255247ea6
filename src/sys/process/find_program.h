// Looks up executables.
#pragma once
#include <string>

namespace panal {

// Returns the path of an executable file, searching PATH if `program` has no slash. Returns an empty string
// if there is none.
std::string find_program(const std::string& program);

// Returns the path of the archive's copy of a program, or an empty string if Panal is not installed from the
// archive.
std::string find_bundled_program(const std::string& name);

// Returns the path at which Panal runs one of the programs that it needs, such as crun or nft. A bundled copy
// comes first, then the one in /usr/bin, and then those in PATH. For a program that is missing, the result is
// the path in /usr/bin, where it may still be installed. The host's copy of two programs precedes a bundled
// one:
// - nft, because the host's firewall tools may crash on the tables of a newer version.
// - HAProxy, unless it is too old, because it faces the internet and gets the distribution's fixes.
std::string required_program_path(const std::string& name);

}  // namespace panal
