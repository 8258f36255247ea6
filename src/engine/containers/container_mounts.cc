#include "engine/containers/container_mounts.h"

#include <algorithm>

#include "base/log.h"
#include "engine/containers/container_namespaces.h"
#include "engine/containers/host_mounts.h"
#include "engine/containers/init_layer.h"
#include "io/shares.h"

namespace panal {

// The source of an image mount is the "merged" directory of its own overlay.
static std::string overlay_dir_of(const MountPoint& mount) {
  return mount.source.substr(0, mount.source.rfind('/'));
}

static Result<std::vector<int64_t>> layer_numbers(const Images& images,
                                                  const std::vector<std::string>& chain_ids) {
  std::vector<int64_t> numbers;
  for (const auto& chain_id : chain_ids) {
    const Layer* layer = images.layer(chain_id);
    if (!layer) return fail(Code::kInternal, "layer " + chain_id + " of the container's image is missing");
    numbers.push_back(layer->number);
  }
  return numbers;
}

Result<std::vector<std::string>> ContainerMounts::image_layer_dirs(const Container& c) const {
  TRY(const auto numbers, layer_numbers(deps_.images, c.layers));
  std::vector<std::string> dirs;
  dirs.reserve(numbers.size());
  for (const int64_t number : numbers) dirs.push_back(host_.layers.layer_dir(number));
  return dirs;
}

Task<Result<>> ContainerMounts::mount_rootfs(LivePtr live, LayerStore::Durability durability) {
  const Container& c = live->record;
  const std::string rootfs = host_.paths.rootfs(c);
  CO_TRY(auto numbers, layer_numbers(deps_.images, c.layers));
  // The init layer adds Docker's files, such as /.dockerenv, above the image. BuildKit's steps have none.
  if (live->init_layer) {
    CO_TRY(const auto dirs, image_layer_dirs(c));
    CO_TRYV(link_init_layer(host_.files, host_.settings.init_layers_dir, dirs, rootfs));
  }
  co_return co_await host_.layers.mount_rootfs(rootfs, std::move(numbers), durability, host_.id_mapping(c));
}

// Binds the subpath of a volume or image mount at a host path of its own, which the runtime then uses as the
// source. A symlink that leaves the source is rejected. Resolving it inside the source would be safe for the
// host, but a link to "/" would give the container the whole source instead of the subpath.
static Task<Result<>> bind_subpath(const ContainerHost& host, const Container& c, const MountPoint& mount) {
  const auto bind = [&layers = host.layers, mount, target = host.paths.mount_source(c, mount)](
                        HostFiles& files, const std::string&) -> Result<> {
    const std::string name = mount.type + " " + mount.name;
    TRY(const bool escapes, files.escapes_root(mount.source, mount.subpath));
    if (escapes)
      return fail(Code::kInvalid,
                  name + ": subpath " + mount.subpath + ": path concatenation escapes the base directory");
    auto bound = layers.bind_in_root(mount.source, mount.subpath, target);
    if (!bound) return fail(wrap(name + ": cannot access path " + mount.subpath, bound.error()));
    return {};
  };
  return host.shares.access(UserPath(mount.source + "/" + mount.subpath), bind);
}

Task<Result<>> ContainerMounts::set_up(LivePtr live) {
  const Container& c = live->record;
  for (const auto& mount : c.mounts) {
    CO_TRYV(co_await mount_source(c, mount));
    if (!mount.subpath.empty()) CO_TRYV(co_await bind_subpath(host_, c, mount));
  }
  co_return co_await populate_volumes(live);
}

// Makes the source of one mount available on the host. A tmpfs has no source.
Task<Result<>> ContainerMounts::mount_source(const Container& c, const MountPoint& mount) {
  if (mount.type == "image") co_return co_await mount_image(c, mount);
  if (mount.type == "volume") co_return co_await mount_volume(c, mount);
  if (mount.type != "bind") co_return Result<>{};
  const auto prepare = [config = c.host, mount, data_root = host_.paths.data_root()](HostFiles& files,
                                                                                     const std::string&) {
    return prepare_bind_source(files, config, mount, data_root);
  };
  const UserPath mounted(mount.subpath.empty() ? mount.source : mount.source + "/" + mount.subpath);
  co_return co_await host_.shares.access(mounted, prepare);
}

Task<Result<>> ContainerMounts::mount_image(const Container& c, const MountPoint& mount) {
  CO_TRY(auto numbers, layer_numbers(deps_.images, mount.layers));
  const std::string dir = overlay_dir_of(mount);
  CO_TRYV(host_.files.make_dirs(dir, 0700));
  co_return co_await host_.layers.mount_rootfs(dir, std::move(numbers), LayerStore::Durability::kDurable,
                                               host_.id_mapping(c));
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

Task<Result<>> ContainerMounts::populate_volumes(LivePtr live) {
  const Container& c = live->record;
  // `copy_up` marks a volume that receives the image's files at its mount point. That happens only once.
  if (std::ranges::none_of(c.mounts, &MountPoint::copy_up)) co_return Result<>{};
  for (const auto& mount : c.mounts)
    if (mount.copy_up) {
      const std::string target = host_.paths.mount_source(c, mount);
      CO_TRYV(co_await host_.shares.reach({UserPath(target)}));
      CO_TRYV(co_await host_.layers.copy_up(host_.paths.merged(c), mount.destination, target));
    }
  co_return deps_.records.update(live, [](Container& record) {
    for (auto& mount : record.mounts) mount.copy_up = false;
  });
}

Task<bool> ContainerMounts::tear_down(const Container& c) {
  // A run in a user namespace (a root UID other than 0) has a second mount of its root file system.
  if (c.state.root_uid) remove_mapped_root(host_, c.id);
  for (const auto& mount : c.mounts) {
    if (!mount.subpath.empty()) host_.layers.detach_mounts(host_.paths.mount_source(c, mount));
    if (mount.type == "volume") co_await release_volume(c, mount);
    if (mount.type != "image") continue;
    if (auto unmounted = co_await host_.layers.unmount_rootfs(overlay_dir_of(mount)); !unmounted)
      log::warn("failed to unmount an image mount",
                {{"container", c.id}, {"error", unmounted.error().message}});
  }
  const auto unmounted = co_await host_.layers.unmount_rootfs(host_.paths.rootfs(c));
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

class ContainerMounts::Lease final : public RootfsLease {
 public:
  Lease(ContainerMounts& owner, LivePtr live) : owner_(owner), live_(std::move(live)) {
    live_->leases.insert(this);
  }
  Lease(const Lease&) = delete;
  Lease& operator=(const Lease&) = delete;
  ~Lease() override {
    live_->leases.erase(this);
    live_->changed.notify(owner_.host_.loop);
    // An active container is unmounted by the teardown after its exit.
    if (live_->leases.empty() && !owner_.stopping_ && !lifecycle::is_active(live_->state()))
      owner_.scope_.spawn(owner_.unmount_if_unused(live_));
  }

 private:
  ContainerMounts& owner_;
  LivePtr live_;
};

Task<Result<std::shared_ptr<RootfsLease>>> ContainerMounts::acquire_lease(LivePtr live) {
  // The start of an active container has mounted everything already, so no mutex is needed.
  if (lifecycle::is_active(live->state())) co_return std::make_shared<Lease>(*this, live);

  const auto lock = co_await live->mutex.lock(host_.loop);
  const std::string& id = live->record.id;
  if (live->removed) co_return fail(Code::kConflict, "container " + id + " has been removed");
  if (lifecycle::is_marked_for_removal(live->state()))
    co_return fail(Code::kConflict,
                   "container " + id + " is marked for removal and its files cannot be used");
  // The lease comes first, so that its release undoes a partial setup.
  auto lease = std::make_shared<Lease>(*this, live);
  CO_TRYV(co_await mount_rootfs(live, LayerStore::Durability::kDurable));
  CO_TRYV(co_await set_up(live));
  co_return lease;
}

Task<void> ContainerMounts::unmount_if_unused(LivePtr live) {
  const auto lock = co_await live->mutex.lock(host_.loop);
  // The container may have been started, removed or leased again during the wait for the mutex.
  if (lifecycle::is_active(live->state()) || live->removed || !live->leases.empty()) co_return;
  co_await tear_down(live->record);
}

Task<void> ContainerMounts::revoke_leases(LivePtr live) {
  constexpr Duration kReleaseTimeout = 10s;
  const auto is_released = [&] { return live->leases.empty(); };
  co_await live->changed.wait_until(host_.loop, is_released, kReleaseTimeout);
  for (RootfsLease* lease : live->leases)
    if (lease->stop) lease->stop();
  co_await live->changed.wait_until(host_.loop, is_released, kReleaseTimeout);
}

}  // namespace panal
