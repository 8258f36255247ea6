// Tells a scenario which losses a volume must survive.
#pragma once
#include "sim/world.h"

namespace panal::volume_sim {

// After a failed copy, the replicas of a group may be on different nodes for an hour. The status says so.
bool has_replica_of_group(const Store& store, const ClusterVolume& volume);
// Returns the primary of a volume that must fail over if that machine dies, or null.
const sim::SimNode* find_replaceable_primary(const sim::SimWorld& world, const Store& store,
                                             const ClusterVolume& volume);

}  // namespace panal::volume_sim
