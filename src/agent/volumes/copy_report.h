// Describes this node's copies of cluster volumes for the leader.
#pragma once
#include "agent/volumes/context.h"

namespace panal {

// Returns the copy's state for the leader. The report names a snapshot only if the copy could be promoted
// with it.
VolumeReport report_copy(const VolumeContext& context, const CopyPtr& copy, const PoolStatus& pool);
// Returns nullopt unless the copy has data that the swarm has not assigned to this node.
std::optional<UnlistedCopy> report_unlisted(const VolumeCopy& copy);
// Returns why the pool cannot take snapshots, or an empty string if it can or does not exist yet.
std::string snapshot_error(const PoolStatus& status);

}  // namespace panal
