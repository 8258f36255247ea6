#include "engine/containers/paths.h"

#include <algorithm>

namespace panal {

std::string ContainerPaths::mount_source(const Container& c, const MountPoint& mount) const {
  if (mount.subpath.empty()) return mount.source;
  const auto position = std::ranges::find(c.mounts, mount.destination, &MountPoint::destination);
  return dir(c) + "/subpath-" + std::to_string(position - c.mounts.begin());
}

std::string cgroup_of(const Container& c) {
  if (!c.state.cgroup.empty()) return c.state.cgroup;
  // Older releases did not record the cgroup, and did not expand slice names.
  const std::string& parent = c.host.cgroup_parent;
  return (parent.empty() ? "/panal" : parent.starts_with('/') ? parent : "/" + parent) + "/" + c.id;
}

Result<> ensure_container_dir(HostFiles& files, const ContainerPaths& paths, const Container& c) {
  const std::string mount_id = paths.dir(c) + "/mount-id";
  if (files.exists(mount_id)) return {};
  TRYV(files.make_dirs(paths.dir(c), 0710));
  return files.write_file(mount_id, "../containers/" + c.id + "/rootfs");
}

}  // namespace panal
