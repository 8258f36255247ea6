// The leader changes the keys of encrypted networks in time.
#pragma once
#include "node/swarm_node.h"

namespace panal {

/// Runs as long as the daemon.
Task<void> rotate_data_keys(Loop& loop, Entropy& entropy, SwarmNode& swarm);

}  // namespace panal
