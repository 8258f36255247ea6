// Host devices in a swarm: what a service requests, what a node offers, and what the scheduler assigns to a
// task. The Docker Engine API has no fields for these, so clients request devices with service labels (see
// model/device_labels.h).
#pragma once
#include <string>
#include <vector>

#include "model/limits.h"

namespace panal {

// A request for GPUs. They are CDI devices of the class "gpu", such as "nvidia.com/gpu=0".
struct GpuRequest {
  static constexpr int kAll = -1;

  std::string driver;            // "nvidia" selects "nvidia.com/gpu"; empty: any vendor
  int count = 0;                 // kAll: every GPU of the node; 0 if `ids` is set
  std::vector<std::string> ids;  // CDI device names without their kind, such as "0"
  bool operator==(const GpuRequest&) const = default;
};

// What each task of a service needs from its node.
struct TaskDevices {
  std::vector<Device> paths;
  std::vector<std::string> cdi_names;  // "vendor.com/class=name"
  std::vector<GpuRequest> gpus;
  std::vector<std::string> cgroup_rules;  // "c 188:* rwm"
  bool privileged = false;

  bool empty() const {
    return paths.empty() && cdi_names.empty() && gpus.empty() && cgroup_rules.empty() && !privileged;
  }
  bool operator==(const TaskDevices&) const = default;
};

// A device under one of its names. A symlink, a directory and a CDI name may all lead to the same hardware,
// so conflicts are decided by units and not by names.
struct NamedDevice {
  std::string name;  // a path or a qualified CDI name
  // The parts of the device that only one task may hold at a time, sorted: device numbers such as "c 188:0",
  // or the name of a CDI device without device nodes. Empty for a shared device.
  std::vector<std::string> units = {};
  bool is_gpu = false;  // set on one name of each GPU, so that a GPU is counted once
  auto operator<=>(const NamedDevice&) const = default;
};

// What a node's daemon settings allow services to use.
struct DeviceOffer {
  std::vector<std::string> patterns;  // the allowed paths and CDI names, with wildcards
  std::vector<NamedDevice> devices;   // the allowed devices that are present, sorted by name
  std::vector<std::string> cgroup_rules;
  bool privileged = false;
  bool operator==(const DeviceOffer&) const = default;
};

}  // namespace panal
