// One replica gets ahead of the other, and misses the failover to that one. When the new primary is removed
// by force, only the diverged replica is left. The swarm does not recover from this, so it ends a seed.
#pragma once
#include <functional>

#include "sim/volumes/faults.h"
#include "sim/volumes/workload.h"

namespace panal::volume_sim {

// A lease and its margin, after an election if the primary was also the leader.
inline constexpr Duration kFailoverTimeout = 40s;

// Does nothing unless the first volume has two replicas, and all its copies are on workers. `write` lets the
// database write for long enough that a replica receives the rows.
void remove_primary_after_failover(sim::SimWorld& world, Faults& faults, Workload& workload,
                                   const std::function<void()>& write);

}  // namespace panal::volume_sim
