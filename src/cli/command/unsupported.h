// Explains the commands and flags of the Docker CLI that Panal does not support, and names an alternative for
// each.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace panal::cli {

// Returns an empty string if the arguments name no such command.
std::string_view explain_unsupported_command(const std::vector<std::string>& args);

// Replaces an "unknown flag" error with an explanation if the Docker CLI has that flag. Returns any other
// error unchanged.
std::string explain_unsupported_flag(std::string_view command, const std::string& parse_error);

}  // namespace panal::cli
