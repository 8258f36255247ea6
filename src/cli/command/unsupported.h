// Explains the commands and flags of the Docker CLI that Panal does not support, and names an alternative for
// each.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal::cli {

// Returns the explanation for the command that `args` starts with, or an empty string if it is not one of the
// unsupported commands.
std::string_view explain_unsupported_command(const std::vector<std::string>& args);

// `command` is a name such as "volume create", and `flag` has no dashes. Returns an empty string unless the
// Docker CLI has that flag and Panal does not.
std::string_view explain_unsupported_flag(std::string_view command, std::string_view flag);

}  // namespace panal::cli
