// Formats help text from the command tables.
#pragma once
#include <set>

#include "cli/command/command.h"

namespace panal::cli {

// Returns the flags that precede the command.
Flags global_flags();

// Returns the flags that help lists, sorted by name. Old names of flags are left out.
std::vector<const Flag*> visible_flags(std::span<const Flags> flag_sets);
// Returns text such as "-t, --timeout int".
std::string flag_syntax(const Flag& flag);
// Returns the flag's help line, followed by its default if it has one.
std::string flag_description(const Flag& flag);

// Returns text such as "Usage:  panal ps [OPTIONS]". `command_path` is the command as the user typed it.
std::string usage_line(const Command& command, const std::string& command_path);
std::string command_help(const Command& command, const std::string& command_path);
// Returns the help of a group, such as `panal container`.
std::string group_help(std::string_view group, const std::string& program);
std::string root_help(const std::string& program);
// Returns the help of all commands, for the manual page.
std::string all_commands_help();

// Returns the placeholder of the positional argument at `index`, such as "CONTAINER", without opening
// brackets. A variadic placeholder covers all later arguments. The result is empty if the command takes no
// argument at `index`.
std::string find_placeholder(const Command& command, size_t index);
// Returns the long flags, such as "--all", without their old names.
std::set<std::string> flag_names(std::span<const Flags> flag_sets);

}  // namespace panal::cli
