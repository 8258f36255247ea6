// Finds out whether a task's mounts keep data on its node, which the managers cannot see from its spec.
#pragma once
#include "io/shares.h"
#include "model/container.h"
#include "model/volume.h"

namespace panal {

// Returns true if some of the mounts look like data of this node, but all of those are sockets, pipes,
// devices, or on a network file system. What cannot be examined counts as data.
Task<bool> are_mounts_portable(Shares& shares, const std::map<std::string, Volume>& volumes,
                               std::vector<Mount> mounts);

}  // namespace panal
