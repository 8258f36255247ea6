// Connects NodeVolumes to the real engine. It is the engine's `panal` driver, and the VolumeHost through
// which NodeVolumes reaches containers. It counts a container as a user of a volume from the moment that
// mount() has allowed it to start with that volume. agent/volumes/host.h documents the VolumeHost methods.
#pragma once
#include "agent/volumes/host.h"
#include "engine/containers/containers.h"

namespace panal {

class VolumeAccess;

class EngineVolumes final : public VolumeHost, public VolumeDriver {
 public:
  struct Deps {
    Loop& loop;
    Events& events;
    Volumes& volumes;
    Containers& containers;
    VolumePool& pool;
  };
  explicit EngineVolumes(Deps deps) : deps_(deps) {}
  // Registers the driver, and subscribes to the containers. Call it before they are adopted.
  void connect(VolumeAccess& access);

  // VolumeHost
  std::vector<VolumeUser> users(const std::string& id) override;
  Task<Result<>> stop_users(std::string id) override;
  Task<void> restart(std::string container_id) override;
  Task<Result<>> run_hook(std::string id, std::string service_id, std::string command) override;
  Task<Result<>> publish(std::string name) override;
  void unpublish(const std::string& name) override;
  bool has_other_volume(const std::string& name) override;
  Result<std::string> lock_local(const LocalVolumeLock& lock) override;
  void restore_lock(const LocalVolumeLock& lock) override;
  void unlock_local(const LocalVolumeLock& lock) override;
  Task<Result<std::string>> create_local(LocalVolumeLock lock, Labels labels) override;
  Task<Result<>> remove_local(LocalVolumeLock lock) override;
  void emit_event(const std::string& name, const std::string& action, Labels attributes) override;

  // VolumeDriver
  bool owns(const std::string& name) const override;
  Task<Result<Volume>> create(Volume volume) override;
  Task<Result<>> remove(Volume volume) override;
  Task<Result<std::string>> mount(Volume volume, std::string container_id) override;
  Task<Result<>> unmount(Volume volume) override;

 private:
  struct Mounted {
    std::string name;
    std::set<std::string> starting;  // containers that have been admitted and have not run since
  };

  std::vector<LivePtr> containers_of(const std::string& id) const;
  void on_container_changed(const Container& container);

  Deps deps_;
  VolumeAccess* access_ = nullptr;
  std::map<std::string, Mounted> mounted_;  // by volume ID; until the last container has released it
  std::set<std::string> watched_;           // the IDs of the volumes for which `on_users_changed` is called
  std::set<std::string> stopped_;  // the containers that stop_users() has stopped, except those of tasks
  std::map<std::string, std::string> lock_owners_;  // by the name of the `local` volume
  Event changed_;
};

}  // namespace panal
