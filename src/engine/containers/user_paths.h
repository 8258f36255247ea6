// Lists the paths that a user has named for a container. See io/shares.h.
#pragma once
#include "io/shares.h"
#include "model/container.h"

namespace panal {

// The sources of the bind mounts and volumes, with their subpaths.
UserPaths mount_paths(const Container& c);
// Those of the mounts at or above /etc/passwd and /etc/group.
UserPaths account_file_paths(const Container& c);
// The devices of --device.
UserPaths device_paths(const HostConfig& host);

}  // namespace panal
