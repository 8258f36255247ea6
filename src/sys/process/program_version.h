// Checks whether a program that Panal runs is new enough.
#pragma once
#include <string>

namespace panal {

// Returns a message such as "nft 0.9 is too old; Panal needs 1.0 or later". The result is empty if the
// program has no minimum version, meets it, or does not report its version. The first call for each version
// of the file blocks while the program runs.
std::string version_problem(const std::string& path);

}  // namespace panal
