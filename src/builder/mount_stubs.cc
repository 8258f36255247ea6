#include "builder/mount_stubs.h"

#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/path.h"
#include "base/text.h"
#include "image/overlay.h"

namespace panal {

namespace {

// Overlayfs sets the `origin` attribute on entries that it copied up from a lower layer.
bool exists_in_lower_layer(const std::string& path) {
  return ::lgetxattr(path.c_str(), overlay_attribute("origin").c_str(), nullptr, 0) >= 0;
}

bool is_real_directory(const std::string& path) {
  struct stat info{};
  return ::lstat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

// Returns true if every parent of `target` is a directory in `upper_dir`. A symlink does not count, because
// it could lead out of the upper directory.
bool has_real_parent_dirs(const std::string& upper_dir, const std::string& target) {
  std::string path = upper_dir;
  const auto components = split(target.substr(1), '/');
  for (size_t i = 0; i + 1 < components.size(); ++i) {
    path += "/" + components[i];
    if (!is_real_directory(path)) return false;
  }
  return true;
}

}  // namespace

void remove_mount_stubs(const std::string& upper_dir, const std::vector<std::string>& targets) {
  for (const auto& mount_target : targets) {
    std::string target = clean_path(mount_target);
    if (!target.starts_with('/')) target.insert(0, "/");
    if (target == "/" || !has_real_parent_dirs(upper_dir, target)) continue;
    struct stat info{};
    std::string path = upper_dir + target;
    if (::lstat(path.c_str(), &info) != 0) continue;
    // Only an empty regular file that the image did not have can be a stub.
    if (!S_ISREG(info.st_mode) || info.st_size != 0 || exists_in_lower_layer(path) ||
        ::unlink(path.c_str()) != 0)
      continue;
    // The empty parent directories that were created only for the mount point are removed too.
    for (path.resize(path.rfind('/')); path.size() > upper_dir.size(); path.resize(path.rfind('/')))
      if (exists_in_lower_layer(path) || ::rmdir(path.c_str()) != 0) break;
  }
}

}  // namespace panal
