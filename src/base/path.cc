#include "base/path.h"

#include <algorithm>
#include <vector>

#include "base/text.h"

namespace panal {

std::string clean_path(std::string_view path) {
  std::vector<std::string> components;
  for (auto& component : split(path, '/')) {
    if (component.empty() || component == ".") continue;
    if (component != "..")
      components.push_back(std::move(component));
    else if (!components.empty())
      components.pop_back();
  }
  return join(components, "/");
}

std::string clean_absolute_path(const std::string& path) { return "/" + clean_path(path); }

bool is_within(const std::string& path, const std::string& directory) {
  return path == directory || path.starts_with(directory.ends_with('/') ? directory : directory + "/");
}

bool is_valid_name(std::string_view name, size_t min_length) {
  const auto alnum = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  if (name.empty() || name.size() < min_length || name.size() > 255 || !alnum(name[0])) return false;
  return std::ranges::all_of(name, [&](char c) { return alnum(c) || c == '_' || c == '.' || c == '-'; });
}

}  // namespace panal
