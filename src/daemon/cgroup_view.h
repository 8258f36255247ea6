// Detects the host's cgroup layout and prepares it for the runtime. The hybrid layout has v1 controllers and
// a cgroup2 mount at "unified". crun rejects it if that mount has a controller, too, so the daemon then moves
// to a mount namespace without it. All other layouts are left unchanged.
#pragma once
#include <string>

#include "container/resources.h"

namespace panal {

bool cgroup_is_v2();
// Detects which resource limits and security features this host can apply to containers. It creates the
// cgroup "panal" to probe it. The controller flags, such as `memory` and `pids`, are left for the caller to
// set.
HostFeatures detect_host_features(int cpus);
// Moves the daemon to its own mount namespace if crun would reject the layout. It must be called before any
// thread starts. After a restart, the daemon joins the mount namespace of the conmon processes recorded below
// `containers_dir`, so that it sees their mounts.
Result<> prepare_cgroup_view(const std::string& containers_dir);

}  // namespace panal
