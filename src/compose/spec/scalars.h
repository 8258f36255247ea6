// Parses and formats the scalar values of Compose files: durations, booleans, paths and command lines.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal::compose {

// Parses Go's duration syntax, extended with days and weeks, such as "1d12h" or "1.5s".
std::optional<Duration> parse_compose_duration(std::string_view text);
// Formats a duration as Go does: "24h0m0s", "1m30s", "1.5s" or "0s".
std::string format_compose_duration(Duration duration);

// Parses "true" and "false" in any letter case. For the other spellings, such as "yes" from YAML 1.1, it sets
// `is_legacy`.
std::optional<bool> parse_yaml_bool(std::string_view text, bool& is_legacy);

// Resolves `path` against `base_dir`, or against `home_dir` if it starts with "~". An absolute path stays as
// it is written, because it is part of the config hash.
std::string resolve_path(std::string_view base_dir, std::string_view path, std::string_view home_dir);
// Whether the path starts with a drive letter, as in "C:/x", or is a UNC path.
bool is_windows_path(std::string_view path);
// Whether a build context is a URL, a Git address or a reference such as "service:NAME" instead of a local
// path.
bool is_remote_context(std::string_view context);

// Splits a command as Docker Compose does. Quotes and backslashes work as in a shell, but nothing is
// expanded. A shell operator ends the command, and an unterminated quote is an error.
Result<std::vector<std::string>> split_compose_command(std::string_view text);
/// Splits a command as `docker stack deploy` does. Only whitespace, quotes and backslashes are special, and a
/// `#` at the start of a word comments out the rest of the line.
Result<std::vector<std::string>> split_stack_command(std::string_view text);

}  // namespace panal::compose
