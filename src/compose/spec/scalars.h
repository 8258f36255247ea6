// Parses the booleans and paths of Compose files.
#pragma once
#include <optional>
#include <string>
#include <string_view>

namespace panal::compose {

// Parses "true" and "false" in any letter case. For the other spellings, such as "yes" from YAML 1.1, it sets
// `is_legacy`.
std::optional<bool> parse_yaml_bool(std::string_view text, bool& is_legacy);

// Resolves `path` against `base_dir`, or against `home_dir` if it is "~" or starts with "~/". An absolute
// path stays as it is written, because it is part of the config hash.
std::string resolve_path(std::string_view base_dir, std::string_view path, std::string_view home_dir);
// Returns the directory part of an absolute path.
std::string parent_dir(const std::string& path);
// Whether the path starts with a drive letter, as in "C:/x", or is a UNC path.
bool is_windows_path(std::string_view path);
// Whether a build context is a URL, a Git address or a reference such as "service:NAME" instead of a local
// path.
bool is_remote_context(std::string_view context);

}  // namespace panal::compose
