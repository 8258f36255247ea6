#include "node/volume_swarm.h"

#include "swarm/control/volumes.h"

namespace panal {

// Creates the cluster volume with this node as its primary, unless a volume of that name exists.
static Task<Result<>> claim_volume(ManagerPtr manager, Loop& loop, Entropy& entropy,
                                   control::VolumeRequest request) {
  if (!manager) co_return fail(Code::kUnavailable, "this node is no longer a manager");
  if (manager->store().volume_by_name(request.name)) co_return Result<>{};
  CO_TRY(Command creation, control::create_volume({manager->store(), entropy, loop.wall_now()}, request));
  co_return co_await manager->propose(std::move(creation));
}

VolumeSwarm make_volume_swarm(std::string node_id, std::string cluster_id, Loop& loop, Entropy& entropy,
                              const ManagerHost& host, const ManagerClient& client) {
  VolumeSwarm swarm;
  swarm.managers = [&client] { return client.manager_addresses(); };
  swarm.store = [&client] { return client.local_store(); };
  swarm.claim = [&loop, &entropy, &host, node_id](std::string name, Labels labels, Labels options) {
    return claim_volume(host.manager(), loop, entropy,
                        {std::move(name), std::move(labels), std::move(options), node_id});
  };
  swarm.node_id = std::move(node_id);
  swarm.cluster_id = std::move(cluster_id);
  return swarm;
}

}  // namespace panal
