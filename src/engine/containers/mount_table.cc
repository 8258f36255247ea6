#include "engine/containers/mount_table.h"

#include <cerrno>
#include <deque>

#include "base/text.h"

namespace panal {

static constexpr int kMaxSymlinks = 40;  // the kernel's limit

static std::string parent_of(const std::string& path) {
  return path.empty() ? path : path.substr(0, path.rfind('/'));
}

MountTable::Location MountTable::locate(const std::string& resolved_path) const {
  // The nearest mount above the path holds it. The loop ends at the latest at the root, whose key is "".
  std::string destination = resolved_path;
  while (!sources_.contains(destination)) destination = parent_of(destination);
  return {sources_.at(destination), resolved_path.substr(destination.size())};
}

// Returns an empty string if the path is not a symlink.
std::string MountTable::link_target(const std::string& resolved_path) const {
  const Location location = locate(resolved_path);
  return files_.read_link_in_root(location.source, location.path);
}

Result<MountTable::Resolved> MountTable::resolve(const std::string& path) const {
  const auto components = split(path, '/');
  std::deque<std::string> pending(components.begin(), components.end());
  Resolved out;
  for (int symlinks = 0; !pending.empty();) {
    const std::string name = std::move(pending.front());
    pending.pop_front();
    if (name.empty() || name == ".") continue;
    if (name == "..") {
      out.path = parent_of(out.path);
      continue;
    }
    const std::string target = link_target(out.path + "/" + name);
    if (target.empty()) {
      out.path += "/" + name;
      continue;
    }
    if (++symlinks > kMaxSymlinks) return fail(sys_error(ELOOP, "resolve mount point", path));
    out.through_symlink = true;
    // The link's target replaces its name among the pending components. An absolute one restarts at the root.
    if (target.starts_with('/')) out.path.clear();
    const auto more = split(target, '/');
    pending.insert(pending.begin(), more.begin(), more.end());
  }
  return out;
}

}  // namespace panal
