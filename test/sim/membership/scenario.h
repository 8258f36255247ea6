// One seed of the membership simulator. It interrupts one operation on a node's membership at one of its disk
// calls, with a crash, a power loss or an error. Any 1,500 consecutive seeds reach every call of every
// operation. The rules:
//
// - A role change finishes by itself, and any other operation when the user repeats it. Before repeating an
//   init, a join or a restore, the user may have to leave.
// - The result survives a power loss, unless the disk has failed during a leave.
// - A worker keeps no Raft state. If the disk has failed to delete it, the next start does.
// - Afterwards, `swarm leave --force` leaves the swarm and removes all its files.
#pragma once
#include "sim/scenario.h"

namespace panal::membership_sim {

// Returns the violation, or an empty string.
std::string run_seed(uint64_t seed, const sim::RunOptions& options);

}  // namespace panal::membership_sim
