#include "node/volume_swarm.h"

#include "swarm/control/volumes.h"

namespace panal {

static Task<Result<>> claim_volume(ManagerPtr manager, Loop& loop, Entropy& entropy, std::string node_id,
                                   control::VolumeRequest request) {
  if (!manager) co_return fail(Code::kUnavailable, "this node is no longer a manager");
  const Store& store = manager->store();
  if (!store.volume_by_name(request.name)) {
    CO_TRY(Command creation, control::create_volume({store, entropy, loop.wall_now()}, request));
    CO_TRYV(co_await manager->propose(std::move(creation)));
  }
  CO_TRY(const ClusterVolume* volume, control::find_volume(store, request.name));
  if (!volume->primary.empty()) co_return Result<>{};
  CO_TRY(Command placement, control::move_volume({store, entropy, loop.wall_now()}, request.name, node_id));
  co_return co_await manager->propose(std::move(placement));
}

VolumeSwarm make_volume_swarm(std::string node_id, Loop& loop, Entropy& entropy, const ManagerHost& host,
                              const ManagerClient& client) {
  VolumeSwarm swarm;
  swarm.managers = [&client] { return client.manager_addresses(); };
  swarm.store = [&client] { return client.local_store(); };
  swarm.claim = [&loop, &entropy, &host, node_id](std::string name, Labels labels, Labels options) {
    return claim_volume(host.manager(), loop, entropy, node_id,
                        {std::move(name), std::move(labels), std::move(options)});
  };
  swarm.node_id = std::move(node_id);
  return swarm;
}

}  // namespace panal
