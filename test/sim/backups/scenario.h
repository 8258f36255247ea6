// The simulator of the backups' bookkeeping. A seed determines a swarm and about two years of its life: it
// loses containers, data, disks and nodes, its clock jumps, its target fills up, and a copy of it writes
// there, too. No last copy may expire unless a person gave it up, and each task must get its own newest data.
//
// The plans of backups, expiry and restores and the scheduler are the real ones. Seeds also include moved
// data, directories that stand in for an unmounted disk, and restores of older copies. There are no cluster
// volumes or images, and the nodes' inventories do not run.
#pragma once
#include <cstdint>
#include <string>

namespace panal::backup_sim {

// Returns the first violation, or "".
std::string run_seed(uint64_t seed, bool verbose);

}  // namespace panal::backup_sim
