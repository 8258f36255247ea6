// Computes shell completions from the command tables and from the names of the daemon's objects.
#pragma once
#include <string>
#include <vector>

namespace panal::cli {

// Implements `panal __complete ARG...`. It prints the completions of the last argument, which may be empty,
// one per line.
int complete(std::vector<std::string> argv);

// Completes the flags of `panal daemon` from the output of `panald --help`.
int complete_daemon(const std::string& program, const std::string& prefix);

}  // namespace panal::cli
