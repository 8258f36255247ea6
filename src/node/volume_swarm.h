// Gives the node's cluster volumes their view of the swarm.
#pragma once
#include "agent/volumes/context.h"
#include "node/manager_client.h"

namespace panal {

// The result refers to all arguments but the ID.
VolumeSwarm make_volume_swarm(std::string node_id, Loop& loop, Entropy& entropy, const ManagerHost& host,
                              const ManagerClient& client);

}  // namespace panal
