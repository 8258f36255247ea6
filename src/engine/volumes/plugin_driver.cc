#include "engine/volumes/plugin_driver.h"

#include <algorithm>

namespace panal {

// As in dockerd, a mount waits for a plugin that is still starting, as it may be after a boot.
static constexpr int kPluginStartAttempts = 30;
static constexpr Duration kPluginStartRetryDelay = 500ms;

Result<> PluginDriver::store(const std::string& mount_id, PluginMount mount) {
  TRYV(deps_.db.put(kPluginMountKind, mount_id, encode_json(mount)));
  mounts_[mount_id] = std::move(mount);
  return {};
}

Task<Result<Volume>> PluginDriver::create(Volume volume) {
  // The protocol has no error codes, so any refusal of Get is taken to mean that the volume does not exist.
  auto found = co_await client_.get(volume.name);
  if (!found) {
    if (!found.error().is(kPluginRefused)) co_return fail(found.error());
    CO_TRYV(co_await client_.create(volume.name, volume.options));
    found = co_await client_.get(volume.name);
  }
  // The volume exists even if the second Get has failed. Only its mount point is then unknown.
  if (found) volume.mountpoint = found->mountpoint;
  co_return std::move(volume);
}

Task<Result<>> PluginDriver::remove(Volume volume) {
  const auto lock = co_await locks_[volume.name].lock(deps_.loop);
  (void)co_await unmount_released(volume.name);  // The plugin refuses the removal if this matters.
  const auto removed = co_await client_.remove(volume.name);
  if (removed || !removed.error().is(kPluginRefused)) co_return removed;
  // The protocol has no error codes. Another node may have removed the volume, which only a listing shows.
  const auto listed = co_await client_.list();
  if (listed && std::ranges::count(*listed, volume.name, &PluginVolume::name) == 0) co_return Result<>{};
  co_return removed;
}

Task<void> PluginDriver::wait_for_plugin() {
  for (int attempt = 0; attempt < kPluginStartAttempts; ++attempt) {
    if (const auto active = co_await client_.activate(); active || !active.error().is(kPluginMissing)) break;
    co_await deps_.loop.sleep(kPluginStartRetryDelay);
  }
}

Task<Result<std::string>> PluginDriver::mount(Volume volume, std::string container_id) {
  co_await wait_for_plugin();
  const auto lock = co_await locks_[volume.name].lock(deps_.loop);
  // A start and a file operation can both set up a container's mounts, and they share one mount ID.
  for (const auto& [id, mount] : mounts_)
    if (mount.volume == volume.name && mount.container_id == container_id && !mount.path.empty())
      co_return mount.path;
  (void)co_await unmount_released(volume.name);  // The next call for this volume tries again.

  const std::string mount_id = deps_.entropy.hex_id();
  PluginMount mount{volume.driver, volume.name, container_id, ""};
  CO_TRYV(store(mount_id, mount));
  auto path = co_await client_.mount(volume.name, mount_id);
  if (path) {
    mount.path = *path;
    CO_TRYV(store(mount_id, std::move(mount)));
  } else if (path.error().is(kPluginRefused) || path.error().is(kPluginMissing)) {
    // After any other failure, the plugin may have mounted the volume, so release() unmounts it.
    mounts_.erase(mount_id);
    (void)deps_.db.erase(kPluginMountKind, mount_id);  // A row that stays only causes a needless unmount.
  }
  co_return path;
}

Task<Result<>> PluginDriver::unmount(Volume) { co_return Result<>{}; }

Task<Result<>> PluginDriver::release(std::string volume_name, std::string container_id) {
  const auto is_held = [&](const auto& entry) {
    return entry.second.volume == volume_name && entry.second.container_id == container_id;
  };
  // Every stopped container releases its volumes when the daemon starts, which must not wait for a plugin.
  if (std::ranges::none_of(mounts_, is_held)) co_return Result<>{};
  const auto lock = co_await locks_[volume_name].lock(deps_.loop);
  for (auto& entry : mounts_) {
    if (!is_held(entry)) continue;
    entry.second.container_id.clear();
    (void)store(entry.first, entry.second);  // Otherwise the next daemon releases it again.
  }
  co_return co_await unmount_released(volume_name);
}

// Asks the plugin to unmount each mount of the volume that its container has released. The caller holds the
// volume's lock. A mount is forgotten once the plugin has responded, even with an error, because dockerd does
// not retry.
Task<Result<>> PluginDriver::unmount_released(std::string volume_name) {
  std::vector<std::string> released;
  for (const auto& [id, mount] : mounts_)
    if (mount.volume == volume_name && mount.container_id.empty()) released.push_back(id);
  Result<> result;
  for (const auto& id : released) {
    auto unmounted = co_await client_.unmount(volume_name, id);
    // The plugin has not responded, so this and the remaining mounts are kept for a later call.
    if (!unmounted && !unmounted.error().is(kPluginRefused)) co_return unmounted;
    if (!unmounted) result = std::move(unmounted);
    mounts_.erase(id);
    (void)deps_.db.erase(kPluginMountKind, id);  // A row that stays only repeats the unmount.
  }
  co_return result;
}

}  // namespace panal
