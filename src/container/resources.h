// Validates the CPU, memory, block I/O and process limits of a container, and applies updates to them. The
// error messages and warnings are Docker's. These functions do no I/O.
#pragma once
#include <set>

#include "base/result.h"
#include "container/devices/devices.h"
#include "model/container.h"

namespace panal {

// What the host and its kernel support. A zero or empty value is unknown and is not checked.
struct HostFeatures {
  int cpus = 0;
  std::string cpuset_cpus, cpuset_mems;  // "0-3"
  bool blkio_weight = true, blkio_weight_device = true, cpu_realtime = true;
  bool apparmor = false;             // the kernel has AppArmor
  bool apparmor_default = false;     // the daemon can load its default profile
  bool recursive_read_only = false;  // requires Linux 5.12
  // The cgroup controllers that the kernel has enabled.
  bool memory = true, swap = true, cpu_shares = true, cpu_quota = true, cpuset = true, pids = true;
};

// Parses a kernel CPU list such as "0-2,7". Returns nullopt if it is malformed.
std::optional<std::set<int>> parse_cpu_list(const std::string& text);

Result<> check_resources(const HostConfig& host, const HostFeatures& machine);
// Removes the limits that this kernel does not support and that Docker discards, too. Returns Docker's
// warnings.
std::vector<std::string> discard_unsupported_limits(HostConfig& host, const HostFeatures& machine,
                                                    bool cgroup_v2);

// The body of POST /containers/{id}/update. A zero or empty value leaves the setting unchanged, except that a
// PID limit of 0 removes the limit.
struct UpdateRequest {
  HostConfig limits;  // only the resource limits are used
  // Block device limits. A list replaces the previous one, even if it is empty.
  std::optional<std::vector<WeightDevice>> weights;
  std::optional<std::vector<ThrottleDevice>> read_bps, write_bps, read_iops, write_iops;
  RestartPolicy restart_policy;
};
// Returns `host` with the limits of `request` applied and validated.
Result<HostConfig> apply_update(HostConfig host, const UpdateRequest& request, const HostFeatures& machine);
// Returns the device limits that are in `before` but not in `after`. The kernel keeps them until they are
// reset explicitly.
std::vector<DeviceLimit> removed_device_limits(const BlkioLimits& before, const BlkioLimits& after,
                                               const DeviceNumbers& numbers);

}  // namespace panal
