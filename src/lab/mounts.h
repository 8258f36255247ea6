// What a node of the playground has of its own in its mount namespace. Called inside that namespace; nothing
// of it is seen outside.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

/// panald's cgroup view is made here once, so that each life of it finds the same. `dir` is the node's
/// folder.
Result<> mount_private_cgroup_view(const std::string& dir);

/// A folder /run that has what the machine's has, but for /run/docker.sock: that is the node's own socket.
Result<> mount_private_run_dir(const std::string& dir, const std::string& socket);

}  // namespace panal
