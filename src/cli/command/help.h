// Formats help text from the command tables.
#pragma once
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

}  // namespace panal::cli
