// One seed of the volume simulator. The production managers, agents and volume driver run databases on
// simulated storage while users and faults interfere. checker.h lists the invariants. Once the faults stop,
// every database must run, every replica must catch up, and the swarm must stop writing.
#pragma once
#include "sim/scenario.h"

namespace panal::volume_sim {

// Returns the violation, or an empty string.
std::string run_seed(uint64_t seed, const sim::RunOptions& options);

}  // namespace panal::volume_sim
