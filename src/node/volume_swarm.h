// Gives the node's cluster volumes their view of the swarm.
#pragma once
#include "agent/volumes/context.h"
#include "node/manager_client.h"

namespace panal {

// The result keeps references to `loop`, `entropy`, `host` and `client`, which must outlive it.
VolumeSwarm make_volume_swarm(std::string node_id, std::string cluster_id, Loop& loop, Entropy& entropy,
                              const ManagerHost& host, const ManagerClient& client);

}  // namespace panal
