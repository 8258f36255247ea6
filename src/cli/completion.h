// Computes shell completions from the command tables and from the names of the daemon's objects.
#pragma once
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cli/command/command.h"

namespace panal::cli {

// Implements `panal __complete ARG...`. It prints the completions of the last argument, which may be empty,
// one per line.
int complete(std::vector<std::string> argv);

// Completes the flags of `panal daemon` from the output of `panald --help`.
int complete_daemon(const std::string& program, const std::string& prefix);

// Returns the placeholder of the positional argument at `index`, such as "CONTAINER", without opening
// brackets. A variadic placeholder covers all later arguments.
std::string find_placeholder(const Command& command, size_t index);
// Returns the long flags, such as "--all", without their old names.
std::set<std::string> flag_names(std::span<const Flags> flag_sets);

}  // namespace panal::cli
