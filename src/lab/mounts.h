// Sets up the private mounts of a lab node. These functions must run in the node's mount namespace, and they
// have no effect outside it.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

// On a host with hybrid cgroups, hides the unified hierarchy once, so that every run of the node's daemon
// sees the same mounts. `dir` is the node's directory.
Result<> mount_private_cgroup_view(const std::string& dir);

// Replaces /run with a mirror of the host's in which docker.sock links to the node's socket.
Result<> mount_private_run_dir(const std::string& dir, const std::string& socket);

}  // namespace panal
