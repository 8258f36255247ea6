// Rotates the keys of encrypted overlay networks while this node is the leader.
#pragma once
#include "node/swarm_node.h"

namespace panal {

// Runs until the daemon exits.
Task<void> rotate_data_keys(Loop& loop, Entropy& entropy, SwarmNode& swarm);

}  // namespace panal
