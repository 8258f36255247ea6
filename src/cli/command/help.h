// Help, made of the table of commands.
#pragma once
#include "cli/command/command.h"

namespace panal::cli {

/// Flags that stand before every command.
Flags global_flags();

/// The flags that help lists, sorted by name. Old names of flags are left out.
std::vector<const Flag*> visible_flags(std::span<const Flags> tables);
/// For example, "-t, --timeout int".
std::string flag_syntax(const Flag& flag);
/// The flag's help line, followed by its default if the table has one.
std::string flag_description(const Flag& flag);

/// "Usage:  panal ps [OPTIONS]"; `typed`: the command as it was asked for.
std::string usage_line(const Command& command, const std::string& typed);
std::string command_help(const Command& command, const std::string& typed);
/// Of `panal container`.
std::string group_page(std::string_view group, const std::string& program);
std::string front_page(const std::string& program);
/// The help of all commands, for the manual.
std::string reference();

}  // namespace panal::cli
