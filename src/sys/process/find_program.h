// Looks up executables.
#pragma once
#include <string>

namespace panal {

// Returns the path of an executable, searching PATH if `program` has no slash. Returns an empty string if
// there is none.
std::string find_program(const std::string& program);

}  // namespace panal
