// Owns the node's offer of devices, and keeps it current as devices, CDI specs and the settings change. It
// also enforces the offer: whatever a manager assigns, a task's container starts only with devices that this
// node allows. It lives as long as the daemon.
#pragma once
#include <set>

#include "agent/devices/allowed_devices.h"
#include "engine/containers/containers.h"

namespace panal {

class NodeDevices {
 public:
  struct Deps {
    Loop& loop;
    HostFiles& files;
    DirectoryWatch& watch;
    Containers& containers;
    std::vector<std::string> cdi_dirs;
  };
  NodeDevices(Deps deps, DevicePolicy policy);

  // Containers that are running keep their devices.
  void set_policy(DevicePolicy policy);
  // It is a part of the node's description, from which the scheduler learns what tasks may use.
  const DeviceOffer& offer() const { return offer_; }

  // Checks a task's container before it is created, and records its devices in a label.
  Result<> admit(const HostConfig& host, ContainerConfig& config);
  // Whether the container's start must wait, because another task's container holds one of its exclusive
  // devices. The leader cannot rule that out, because it may have assigned the task under older settings, or
  // been restored from a backup.
  bool is_waiting(const Container& container) const;
  // Checks the container again, because the settings or a symlink may have changed, and starts it.
  Task<Result<>> start(LivePtr live);

  Signal<> offer_changed;

 private:
  void schedule_scan();
  void scan();
  Result<std::vector<NamedDevice>> authorize(const HostConfig& host);

  Deps deps_;
  DevicePolicy policy_;
  DeviceOffer offer_;
  bool is_scan_scheduled_ = false;
  std::multiset<std::string> starting_;  // The IDs of containers that hold their devices but are not up yet.
};

}  // namespace panal
