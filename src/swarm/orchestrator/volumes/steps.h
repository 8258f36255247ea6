// The steps that reconcile a group of cluster volumes, in the order in which they run. Each one changes only
// the group's copies of the volumes. A step that keeps tasks from starting sets the volume's `wait_reason`.
#pragma once
#include "swarm/orchestrator/volumes/group.h"

namespace panal {

// Places a volume that has no data yet, and follows its creation or adoption.
void reconcile_creation(const VolumeGroup& group, ClusterVolume& volume);
// Completes the group's move if all its data has arrived. This needs nothing more from the old primary.
void complete_move(VolumeGroup& group);
// Promotes replicas if a user has requested it, or if a service needs the volumes and their primary was
// removed or has let its enforced lease expire. Returns the volumes with data that then have a working
// primary.
std::vector<ClusterVolume*> reconcile_failover(VolumeGroup& group);
// Starts, advances or cancels the move of the whole group. Every volume must have a working primary.
void reconcile_move(VolumeGroup& group);
// Adds and retires the replicas of volumes that have a working primary. It skips a volume during an
// operation, and until the primary has reported its copy in the current epoch.
void reconcile_replicas(const VolumeGroup& group, std::vector<ClusterVolume*> volumes);

// The only step for a volume that can be undeleted. It retires its nodes when the delay has passed, or when
// they need the space.
void reconcile_delayed_removal(const VolumeGroup& group, ClusterVolume& volume);

}  // namespace panal
