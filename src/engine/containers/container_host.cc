#include "engine/containers/container_host.h"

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

bool ContainerHost::uses_user_namespace(const Container& c) const {
  // A running container keeps the mapping that it started with, even if userns-remap has changed since.
  if (is_up(c.state.phase)) return c.state.root_uid != 0;
  return !settings.ids.empty() && c.host.userns_mode != "host";
}

LayerStore::IdMapping ContainerHost::id_mapping(const Container& c) const {
  return uses_user_namespace(c) ? LayerStore::IdMapping::kMapped : LayerStore::IdMapping::kAsStored;
}

// cAdvisor skips a container unless DATA_ROOT/image/overlay2/layerdb/mounts/ID/mount-id exists, and measures
// DATA_ROOT/overlay2/<the file's content>/diff. The daemon links that mounts directory to the containers'.
Result<> ContainerHost::ensure_container_dir(const Container& c) const {
  const std::string mount_id = paths.dir(c) + "/mount-id";
  if (files.exists(mount_id)) return {};
  TRYV(files.make_dirs(paths.dir(c), 0710));
  return files.write_file(mount_id, "../containers/" + c.id + "/rootfs");
}

Task<Result<std::string>> ContainerHost::prepare_apparmor_profile(const Container& c) const {
  const std::string profile = apparmor_profile_for(c.host, settings.machine);
  if (!profile.empty()) CO_TRYV(co_await settings.load_apparmor_profile(profile));
  co_return profile;
}

Result<ResolvedUser> ContainerHost::resolve_user_in_root(const std::string& root, const std::string& user,
                                                         const std::vector<std::string>& extra_groups) const {
  const auto passwd = layers.read_in_root(root, "/etc/passwd");
  const auto group = layers.read_in_root(root, "/etc/group");
  return resolve_user(user, extra_groups, passwd.value_or(""), group.value_or(""));
}

}  // namespace panal
