// What may stand at the end of a line, for shells.
#pragma once
#include <set>
#include <span>
#include <string>
#include <vector>

#include "cli/command/command.h"

namespace panal::cli {

/// `panal __complete WORD...`: prints a word a line for the last one, which may be empty. Names come from the
/// engine.
int complete(std::vector<std::string> argv);

/// After `daemon`: the flags of its help.
int complete_daemon(const std::string& program, const std::string& prefix);

/// What the argument with that number is called in the command's help, without brackets before it; the last
/// one stands for all that follow.
std::string find_placeholder(const Command& command, size_t index);
/// "--all" and so on, without old names.
std::set<std::string> flag_names(std::span<const Flags> flag_sets);

}  // namespace panal::cli
