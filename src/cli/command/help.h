// Help, made of the table of commands.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

/// Flags that stand before every command.
Flags global_flags();

/// The flags that help lists, sorted by name. Old names of flags are left out.
std::vector<const Flag*> visible_flags(std::span<const Flags> flag_sets);
/// For example, "-t, --timeout int".
std::string flag_syntax(const Flag& flag);
/// The flag's help line, followed by its default if the table has one.
std::string flag_description(const Flag& flag);

/// "Usage:  panal ps [OPTIONS]"; `typed`: the command as it was asked for.
std::string usage_line(const Command& command, const std::string& command_path);
std::string command_help(const Command& command, const std::string& command_path);
/// Of `panal container`.
std::string group_help(std::string_view group, const std::string& program);
std::string root_help(const std::string& program);
/// The help of all commands, for the manual.
std::string all_commands_help();

}  // namespace panal::cli
