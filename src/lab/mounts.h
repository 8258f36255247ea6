// Sets up the private mounts of a lab node. These functions must run in the node's mount namespace, and they
// have no effect outside it.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// On a host with hybrid cgroups, which mounts both v1 and v2, hides the v2 (unified) hierarchy, because crun
// rejects that layout. The daemon would do the same in a mount namespace of its own; doing it once here lets
// every run of the node's daemon see the same mounts. `dir` is the node's directory.
Result<> mount_private_cgroup_view(const std::string& dir);

// Replaces /run with a mirror of the host's in which docker.sock links to the node's socket.
Result<> mount_private_run_dir(const std::string& dir, const std::string& socket);

}  // namespace panal
