#include "unpack/paths.h"

#include <sys/stat.h>

#include <algorithm>
#include <vector>

#include "base/path.h"
#include "base/text.h"

namespace panal {

static std::string strip_trailing_slashes(std::string path) {
  while (path.size() > 1 && path.back() == '/') path.pop_back();
  return path;
}

std::string base_name(const std::string& path) {
  const std::string stripped = strip_trailing_slashes(path);
  return stripped.size() == 1 ? stripped : stripped.substr(stripped.rfind('/') + 1);
}

std::string absolute_path(const std::string& path) {
  std::string out = "/" + clean_path(path);
  if (base_name(path) == ".") out += out.back() == '/' ? "." : "/.";
  if (path.ends_with('/') && out.back() != '/') out += '/';
  return out;
}

std::optional<std::string> confined_path(const std::string& name) {
  std::vector<std::string> parts;
  for (auto& part : split(name, '/')) {
    if (part.empty() || part == ".") continue;
    if (part != "..")
      parts.push_back(std::move(part));
    else if (parts.empty())
      return std::nullopt;
    else
      parts.pop_back();
  }
  return join(parts, "/");
}

Result<std::string> follow_links(
    const std::string& path, const std::function<std::optional<std::string>(const std::string&)>& read_link) {
  // `pending` is a stack of the components that are left, with the next one at the back.
  std::vector<std::string> pending = split(path, '/'), resolved;
  std::ranges::reverse(pending);
  for (int links = 0; !pending.empty();) {
    std::string part = std::move(pending.back());
    pending.pop_back();
    if (part.empty() || part == ".") continue;
    if (part == "..") {
      if (!resolved.empty()) resolved.pop_back();
      continue;
    }
    resolved.push_back(std::move(part));
    const auto target = read_link(join(resolved, "/"));
    if (!target) continue;
    if (++links > 255) return fail(Code::kInvalid, "too many links in " + path);
    // The link's target replaces it. An absolute target starts again at the root.
    if (target->starts_with('/'))
      resolved.clear();
    else
      resolved.pop_back();
    const auto parts = split(*target, '/');
    pending.insert(pending.end(), parts.rbegin(), parts.rend());
  }
  return join(resolved, "/");
}

std::string parent_dir(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

std::string join_relative(const std::string& dir, const std::string& name) {
  return dir.empty() || name.empty() ? dir + name : dir + "/" + name;
}

}  // namespace panal
