#include "engine/containers/container_mounts.h"

#include <algorithm>

#include "base/log.h"
#include "engine/containers/host_mounts.h"
#include "engine/containers/init_layer.h"
#include "engine/containers/mount_table.h"

namespace panal {

// The source of an image mount is the "merged" directory of its own overlay.
static std::string overlay_dir_of(const MountPoint& mount) {
  return mount.source.substr(0, mount.source.rfind('/'));
}

Result<std::vector<int64_t>> ContainerMounts::layer_numbers(const std::vector<std::string>& chain_ids) const {
  std::vector<int64_t> numbers;
  for (const auto& chain_id : chain_ids) {
    const Layer* layer = deps_.images.layer(chain_id);
    if (!layer) return fail(Code::kInternal, "layer " + chain_id + " of the container's image is missing");
    numbers.push_back(layer->number);
  }
  return numbers;
}

Result<std::vector<std::string>> ContainerMounts::image_layer_dirs(const Container& c) const {
  TRY(const auto numbers, layer_numbers(c.layers));
  std::vector<std::string> dirs;
  dirs.reserve(numbers.size());
  for (const int64_t number : numbers) dirs.push_back(deps_.layers.layer_dir(number));
  return dirs;
}

Task<Result<>> ContainerMounts::mount_rootfs(LivePtr live, LayerStore::Durability durability) {
  const Container& c = live->record;
  const std::string rootfs = deps_.paths.rootfs(c);
  CO_TRY(auto numbers, layer_numbers(c.layers));
  // The init layer adds Docker's files, such as /.dockerenv, above the image. BuildKit's steps have none.
  if (live->init_layer) {
    CO_TRY(const auto dirs, image_layer_dirs(c));
    CO_TRYV(link_init_layer(deps_.files, deps_.settings.init_layers_dir, dirs, rootfs));
  }
  co_return co_await deps_.layers.mount_rootfs(rootfs, std::move(numbers), durability,
                                               deps_.namespaces.id_mapping(c));
}

Task<Result<>> ContainerMounts::set_up(LivePtr live) {
  const Container& c = live->record;
  for (const auto& mount : c.mounts) {
    CO_TRYV(co_await mount_source(c, mount));
    if (!mount.subpath.empty()) CO_TRYV(bind_subpath(c, mount));
  }
  co_return co_await populate_volumes(live);
}

// Makes the source of one mount available on the host. A tmpfs has no source.
Task<Result<>> ContainerMounts::mount_source(const Container& c, const MountPoint& mount) {
  if (mount.type == "image") co_return co_await mount_image(c, mount);
  if (mount.type == "volume") co_return co_await mount_volume(c, mount);
  if (mount.type != "bind") co_return Result<>{};
  // The source may be on an unresponsive network file system, so this runs on the thread pool.
  const auto work = [&] { return prepare_bind_source(deps_.files, c.host, mount, deps_.paths.data_root()); };
  co_return co_await blocking(deps_.loop, work, Lane::kRemote);
}

Task<Result<>> ContainerMounts::mount_image(const Container& c, const MountPoint& mount) {
  CO_TRY(auto numbers, layer_numbers(mount.layers));
  const std::string dir = overlay_dir_of(mount);
  CO_TRYV(deps_.files.make_dirs(dir, 0700));
  co_return co_await deps_.layers.mount_rootfs(dir, std::move(numbers), LayerStore::Durability::kDurable,
                                               deps_.namespaces.id_mapping(c));
}

Task<Result<>> ContainerMounts::mount_volume(const Container& c, const MountPoint& mount) {
  volume_users_[mount.name].insert(c.id);
  CO_TRY(const std::string path, co_await deps_.volumes.mount(mount.name, c.id));
  // A driver chooses the path when it mounts the volume. The edit is in place, so `mount` stays valid.
  if (const LivePtr live = deps_.records.get(c.id); live && path != mount.source)
    CO_TRYV(deps_.records.update(live, [&](Container& record) {
      for (auto& point : record.mounts)
        if (point.destination == mount.destination) point.source = path;
    }));
  // Both a start and a file operation set up the mounts, but the event is published once until the unmount.
  if (published_mount_events_.insert(c.id + mount.destination).second)
    deps_.events.publish("volume", "mount", mount.name,
                         {{"container", c.id},
                          {"destination", mount.destination},
                          {"driver", mount.driver},
                          {"propagation", mount.propagation},
                          {"read/write", mount.rw ? "true" : "false"}});
  co_return Result<>{};
}

// Binds the subpath of a volume or image mount at a host path of its own, which the runtime then uses as the
// source. A symlink that leaves the source is rejected. Resolving it inside the source would be safe for the
// host, but a link to "/" would give the container the whole source instead of the subpath.
Result<> ContainerMounts::bind_subpath(const Container& c, const MountPoint& mount) {
  const std::string name = mount.type + " " + mount.name;
  TRY(const bool escapes, deps_.files.escapes_root(mount.source, mount.subpath));
  if (escapes)
    return fail(Code::kInvalid,
                name + ": subpath " + mount.subpath + ": path concatenation escapes the base directory");
  auto bound = deps_.layers.bind_in_root(mount.source, mount.subpath, deps_.paths.mount_source(c, mount));
  if (!bound) return fail(wrap(name + ": cannot access path " + mount.subpath, bound.error()));
  return {};
}

Task<Result<>> ContainerMounts::populate_volumes(LivePtr live) {
  const Container& c = live->record;
  // `copy_up` marks a volume that receives the image's files at its mount point. That happens only once.
  if (std::ranges::none_of(c.mounts, &MountPoint::copy_up)) co_return Result<>{};
  for (const auto& mount : c.mounts)
    if (mount.copy_up)
      CO_TRYV(co_await deps_.layers.copy_up(deps_.paths.merged(c), mount.destination,
                                            deps_.paths.mount_source(c, mount)));
  co_return deps_.records.update(live, [](Container& record) {
    for (auto& mount : record.mounts) mount.copy_up = false;
  });
}

Task<Result<>> ContainerMounts::prepare_mount_points(const Container& c, OciInputs& inputs) {
  if (c.mounts.empty()) co_return Result<>{};
  // The sources may be on unresponsive network file systems, so this runs on the thread pool.
  const auto work = [this, &c, &inputs, ids = deps_.namespaces.id_mapping(c)]() -> Result<> {
    std::vector<MountPoint> ordered = c.mounts;  // in the runtime's mount order
    std::ranges::stable_sort(
        ordered, {}, [](const MountPoint& mount) { return std::ranges::count(mount.destination, '/'); });
    MountTable table(deps_.files, inputs.rootfs);
    for (const auto& mount : ordered) {
      const std::string& destination = mount.destination;
      const std::string source = mount.type == "tmpfs" ? "" : deps_.paths.mount_source(c, mount);
      // With a subpath, the runtime mounts the path that bind_subpath() has prepared.
      if (!mount.subpath.empty()) inputs.source_overrides[destination] = source;
      if (mount.type != "tmpfs") {
        TRY(inputs.source_flags[destination], deps_.files.mount_flags(source));
      }
      // For a file, only the parent directory of its mount point has to be resolved.
      const bool is_file = !source.empty() && !deps_.files.is_directory(source);
      TRY(const auto resolved,
          table.resolve(is_file ? destination.substr(0, destination.rfind('/')) : destination));
      // The directory is created in the mount that holds it, unless that is a tmpfs, which has no source.
      if (const auto location = table.locate(resolved.path);
          resolved.through_symlink && !location.source.empty())
        TRYV(deps_.layers.make_dir_in_root(location.source, location.path, ids));
      // Later mount points may lie inside this mount.
      if (!is_file) table.add(resolved.path, source);
    }
    return {};
  };
  co_return co_await blocking(deps_.loop, work, Lane::kRemote);
}

Task<bool> ContainerMounts::tear_down(const Container& c) {
  // A run in a user namespace (a root UID other than 0) has a second mount of its root file system.
  if (c.state.root_uid) deps_.namespaces.remove_mapped_root(c.id);
  for (const auto& mount : c.mounts) {
    // Despite its name, unmount_shm() here removes the bind mount of the subpath.
    if (!mount.subpath.empty()) deps_.layers.unmount_shm(deps_.paths.mount_source(c, mount));
    if (mount.type == "volume") co_await release_volume(c, mount);
    if (mount.type != "image") continue;
    if (auto unmounted = co_await deps_.layers.unmount_rootfs(overlay_dir_of(mount)); !unmounted)
      log::warn("failed to unmount an image mount",
                {{"container", c.id}, {"error", unmounted.error().message}});
  }
  const auto unmounted = co_await deps_.layers.unmount_rootfs(deps_.paths.rootfs(c));
  if (!unmounted)
    log::warn("failed to unmount the root file system",
              {{"container", c.id}, {"error", unmounted.error().message}});
  co_return unmounted.has_value();
}

// Ends the container's use of a volume, and unmounts the volume if no other container uses it.
Task<void> ContainerMounts::release_volume(const Container& c, const MountPoint& mount) {
  // An "unmount" event is published only if this daemon process has published the matching "mount" event.
  if (published_mount_events_.erase(c.id + mount.destination) > 0)
    deps_.events.publish("volume", "unmount", mount.name, {{"container", c.id}, {"driver", mount.driver}});
  if (auto released = co_await deps_.volumes.release(mount.name, c.id); !released)
    log::warn("failed to unmount a volume", {{"volume", mount.name}, {"error", released.error().message}});
  // Users that no longer exist are dropped too, because a container that was removed during a hung file
  // operation has never released its volumes.
  auto& users = volume_users_[mount.name];
  std::erase_if(users, [&](const std::string& id) { return id == c.id || !deps_.records.get(id); });
  if (!users.empty()) co_return;
  volume_users_.erase(mount.name);
  if (auto unmounted = co_await deps_.volumes.unmount(mount.name); !unmounted)
    log::warn("failed to unmount a volume", {{"volume", mount.name}, {"error", unmounted.error().message}});
}

void ContainerMounts::reserve_volumes(const Container& c) {
  for (const auto& mount : c.mounts)
    if (mount.type == "volume") volume_users_[mount.name].insert(c.id);
}

void ContainerMounts::adopt(const Container& c) {
  for (const auto& mount : c.mounts)
    if (mount.type == "volume") deps_.volumes.adopt_mount(mount.name);
}

}  // namespace panal
