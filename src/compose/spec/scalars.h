// Sizes, times, truth and paths as compose files have them.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace panal::compose {

/// Go's syntax with days and weeks: "1d12h", "1.5s".
std::optional<Duration> parse_compose_duration(std::string_view text);
/// As Go prints it: "24h0m0s", "1m30s", "1.5s", "0s".
std::string format_compose_duration(Duration duration);

/// "true" and "false" in any letter case, and what YAML 1.1 had for them (`is_old`).
std::optional<bool> parse_yaml_bool(std::string_view text, bool& is_legacy);

/// Resolves `path` against `folder`, or against `home` if it starts with "~". An absolute path stays as it is
/// written, because it is part of the config hash.
std::string resolve_path(std::string_view base_dir, std::string_view path, std::string_view home_dir);
/// "C:\x", "C:/x": a path of Windows.
bool is_windows_path(std::string_view path);
/// Whether an image's context or an extra one lies elsewhere: by "https://", "git@", "service:".
bool is_remote_context(std::string_view context);

/// Words as a shell splits them, with quotes and backslashes; nothing is expanded. An operator that only a
/// shell understands ends them, as with Docker Compose; an open quote is an error.
Result<std::vector<std::string>> split_compose_command(std::string_view text);
/// Splits a command as `docker stack deploy` does. Only whitespace, quotes and backslashes are special, and a
/// `#` at the start of a word comments out the rest of the line.
Result<std::vector<std::string>> split_stack_command(std::string_view text);

}  // namespace panal::compose
