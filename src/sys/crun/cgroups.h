// The cgroup operations that the daemon performs itself instead of running crun. Internal to sys/crun.
#pragma once
#include <string>

#include "base/result.h"
#include "model/limits.h"

namespace panal {

// Speeds up the next move of a process into a cgroup by performing such a move now. It blocks for about 10
// ms, so that a container that starts meanwhile does not have to.
void prepare_cgroup_migration();

// Removes limits from `cgroup` ("/panal/ID"). `cgroup_root` holds either the v1 hierarchies or the unified
// one.
Result<> remove_limits(const std::string& cgroup, bool pids, bool cpu_quota,
                       const std::string& cgroup_root = "/sys/fs/cgroup");

// Removes the block I/O weights and rate limits of single devices. It skips those whose file does not exist.
Result<> remove_device_limits(const std::string& cgroup, const std::vector<DeviceLimit>& limits,
                              const std::string& cgroup_root = "/sys/fs/cgroup");

// Returns whether the cgroup is frozen or freezing.
bool is_cgroup_frozen(const std::string& cgroup, const std::string& cgroup_root = "/sys/fs/cgroup");

// Removes `cgroup` from every hierarchy in which it is empty.
void remove_empty_cgroups(const std::string& cgroup, const std::string& cgroup_root = "/sys/fs/cgroup");

// Does what `crun delete` does for a container whose processes have all exited. `state` is crun's state
// directory for it. Returns false if the runtime must remove the rest: when a process remains, systemd
// manages the cgroup, the container has poststop hooks, the state is not in crun's format, or a removal
// fails.
bool remove_exited_container(const std::string& state, const std::string& cgroup_root = "/sys/fs/cgroup");

}  // namespace panal
