#include "engine/containers/user_paths.h"

#include "base/path.h"

namespace panal {

static void add_source_path(const MountPoint& mount, UserPaths& paths) {
  if (mount.type == "bind" || mount.type == "volume")
    paths.emplace(mount.subpath.empty() ? mount.source : mount.source + "/" + mount.subpath);
}

UserPaths mount_paths(const Container& c) {
  UserPaths paths;
  for (const MountPoint& mount : c.mounts) add_source_path(mount, paths);
  return paths;
}

UserPaths account_file_paths(const Container& c) {
  UserPaths paths;
  for (const MountPoint& mount : c.mounts)
    if (is_within("/etc/passwd", mount.destination) || is_within("/etc/group", mount.destination))
      add_source_path(mount, paths);
  return paths;
}

UserPaths device_paths(const HostConfig& host) {
  UserPaths paths;
  for (const auto& device : host.devices) paths.emplace(device.path_on_host);
  return paths;
}

}  // namespace panal
