#include "compose/spec/scalars.h"

#include <algorithm>

#include "base/path.h"
#include "base/text.h"

namespace panal::compose {

std::optional<bool> parse_yaml_bool(std::string_view text, bool& is_legacy) {
  const std::string word = lower(text);
  const auto is_one_of = [&](std::initializer_list<std::string_view> candidates) {
    return std::ranges::find(candidates, word) != candidates.end();
  };
  is_legacy = word != "true" && word != "false";
  if (is_one_of({"true", "1", "t", "y", "yes", "on"})) return true;
  if (is_one_of({"false", "0", "f", "n", "no", "off"})) return false;
  return std::nullopt;
}

std::string resolve_path(std::string_view base_dir, std::string_view path, std::string_view home_dir) {
  if (is_windows_path(path) || path.starts_with('/')) return std::string(path);
  if (path == "~" || path.starts_with("~/"))
    return "/" + clean_path(std::string(home_dir) + std::string(path.substr(1)));
  return "/" + clean_path(std::string(base_dir) + "/" + std::string(path));
}

std::string parent_dir(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 || slash == std::string::npos ? "/" : path.substr(0, slash);
}

bool is_windows_path(std::string_view path) {
  if (path.starts_with("\\\\")) return true;
  return path.size() > 2 && isalpha(static_cast<unsigned char>(path[0])) && path[1] == ':' &&
         (path[2] == '\\' || path[2] == '/');
}

bool is_remote_context(std::string_view context) {
  return context.find("://") != std::string_view::npos || context.starts_with("git@") ||
         context.starts_with("github.com/") || context.starts_with("service:") ||
         context.starts_with("target:");
}

}  // namespace panal::compose
