#include "engine/volumes/device_mounts.h"

#include "base/text.h"
#include "io/shares.h"

namespace panal {

// The kernel keeps writing to a share after its unmount, so nothing is lost by not waiting.
static constexpr Duration kShareFlushTimeout = 2s;

static std::string mount_option(const Volume& volume, const char* key) {
  const auto it = volume.options.find(key);
  return it == volume.options.end() ? "" : it->second;
}

// Returns the server that the mount of the volume contacts, or an empty string.
static std::string server_of(const Volume& volume) {
  if (!is_share_type(mount_option(volume, "type"))) return "";
  for (const std::string& option : split(mount_option(volume, "o"), ','))
    if (option.starts_with("addr=")) return option.substr(5);
  // The device is "//SERVER/SHARE" or "SERVER:/PATH".
  const std::string device = mount_option(volume, "device");
  return device.substr(0, device.starts_with("//") ? device.find('/', 2) : device.rfind(":/"));
}

Task<Result<>> DeviceMounts::mount(Volume volume) {
  const std::string server = server_of(volume), device = mount_option(volume, "device");
  if (!server.empty()) co_return co_await shares_.mount_from(server, mount_once(volume));
  if (device.starts_with('/')) CO_TRYV(co_await shares_.reach({UserPath(device)}));
  co_return co_await mount_once(volume);
}

Task<Result<>> DeviceMounts::mount_once(Volume volume) {
  const auto mutex = mutex_of(volume.name);
  const auto lock = co_await mutex->lock(loop_);
  if (mounted_.contains(volume.name)) co_return Result<>{};
  CO_TRYV(co_await layers_.mount_device(mount_option(volume, "device"), mount_option(volume, "type"),
                                        mount_option(volume, "o"), volume.mountpoint));
  mounted_.insert(volume.name);
  co_return Result<>{};
}

Task<Result<>> DeviceMounts::unmount(Volume volume) {
  const auto mutex = mutex_of(volume.name);
  const auto lock = co_await mutex->lock(loop_);
  mounted_.erase(volume.name);
  const auto flush_timeout = server_of(volume).empty() ? std::nullopt : std::optional(kShareFlushTimeout);
  co_return co_await layers_.unmount_device(volume.mountpoint, flush_timeout);
}

std::shared_ptr<AsyncMutex> DeviceMounts::mutex_of(const std::string& name) {
  std::erase_if(mutexes_, [](const auto& entry) { return entry.second.expired(); });
  auto mutex = mutexes_[name].lock();
  if (!mutex) mutex = std::make_shared<AsyncMutex>();
  mutexes_[name] = mutex;
  return mutex;
}

}  // namespace panal
