// The VolumeDriver of one plugin. Each container mounts a volume under an ID of its own, which is stored
// before the plugin sees it. Every mount therefore gets its unmount, also after a crash of the daemon or
// while the plugin was down.
#pragma once
#include "engine/volumes/driver.h"
#include "engine/volumes/plugin_client.h"
#include "io/async_mutex.h"
#include "io/database.h"
#include "io/entropy.h"

namespace panal {

inline constexpr const char* kPluginMountKind = "plugin_mount";  // The rows' key is the mount ID.

struct PluginMount {
  std::string driver, volume;
  std::string container_id;  // Empty once the container has released the volume.
  std::string path;          // Empty until the plugin has confirmed the mount.
};
template <class A>
void fields(A& a, PluginMount& mount) {
  a("Driver", mount.driver);
  a("Volume", mount.volume);
  a("Container", mount.container_id);
  a("Path", mount.path);
}

class PluginDriver final : public VolumeDriver {
 public:
  struct Deps {
    Loop& loop;
    Entropy& entropy;
    Database& db;
    HostFiles& files;
    CallPlugin call_plugin;
  };
  PluginDriver(const Deps& deps, const std::string& name)
      : deps_(deps), client_(name, deps.files, deps.call_plugin) {}
  PluginClient& client() { return client_; }
  void restore_mount(const std::string& mount_id, PluginMount mount) { mounts_[mount_id] = std::move(mount); }

  Task<Result<Volume>> create(Volume volume) override;
  Task<Result<>> remove(Volume volume) override;
  Task<Result<std::string>> mount(Volume volume, std::string container_id) override;
  // Does nothing, because release() has unmounted the volume for each container.
  Task<Result<>> unmount(Volume volume) override;
  // Asks the plugin to unmount the container's mounts of the volume. If the plugin is unreachable, a later
  // call for this volume repeats the request.
  Task<Result<>> release(std::string volume_name, std::string container_id);

 private:
  Result<> store(const std::string& mount_id, PluginMount mount);
  Task<Result<>> unmount_released(std::string volume_name);
  Task<void> wait_for_plugin();

  Deps deps_;
  PluginClient client_;
  std::map<std::string, PluginMount> mounts_;  // By mount ID.
  std::map<std::string, AsyncMutex> locks_;    // By volume name.
};

}  // namespace panal
