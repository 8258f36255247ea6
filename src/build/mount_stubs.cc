#include "build/mount_stubs.h"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/path.h"
#include "base/text.h"
#include "image/overlay.h"

namespace panal {

namespace {

// Overlayfs notes where a folder was copied from: one that the layers below have stays.
bool is_below(const std::string& path) {
  return ::lgetxattr(path.c_str(), overlay_attribute("origin").c_str(), nullptr, 0) >= 0;
}

bool is_folder(const std::string& path) {
  struct stat s{};
  return ::lstat(path.c_str(), &s) == 0 && S_ISDIR(s.st_mode);
}

// No part of the way may be a link: it would lead out of the changes.
bool has_way(const std::string& changes, const std::string& target) {
  std::string at = changes;
  const auto parts = split(target.substr(1), '/');
  for (size_t i = 0; i + 1 < parts.size(); ++i)
    if (!is_folder(at += "/" + parts[i])) return false;
  return true;
}

}  // namespace

void remove_mount_stubs(const std::string& changes, const std::vector<std::string>& targets) {
  for (const auto& given : targets) {
    std::string target = clean_path(given);
    if (!target.starts_with('/')) target.insert(0, "/");
    if (target == "/" || !has_way(changes, target)) continue;
    struct stat s{};
    std::string path = changes + target;
    if (::lstat(path.c_str(), &s) != 0) continue;
    if (!S_ISREG(s.st_mode) || s.st_size != 0 || is_below(path) || ::unlink(path.c_str()) != 0) continue;
    for (path.resize(path.rfind('/')); path.size() > changes.size(); path.resize(path.rfind('/')))
      if (is_below(path) || ::rmdir(path.c_str()) != 0) break;
  }
}

}  // namespace panal
