#include "sim/volumes/redundancy.h"

#include <algorithm>

#include "swarm/volumes/mounts.h"

namespace panal::volume_sim {

bool has_replica_of_group(const Store& store, const ClusterVolume& volume) {
  const auto group = find_shared_volumes(store, volume).volume_ids;
  return std::ranges::any_of(volume.replicas, [&](const std::string& node_id) {
    return std::ranges::all_of(group, [&](const std::string& id) {
      return std::ranges::count(store.volume(id)->replicas, node_id) > 0;
    });
  });
}

const sim::SimNode* find_replaceable_primary(const sim::SimWorld& world, const Store& store,
                                             const ClusterVolume& volume) {
  for (const std::string& id : find_shared_volumes(store, volume).volume_ids)
    if (!store.volume(id)->is_lease_enforced) return nullptr;
  if (!has_replica_of_group(store, volume)) return nullptr;
  for (const auto& node : world.nodes)
    if (node->node_id() == volume.primary && (node->role() == NodeRole::kWorker || world.shape.managers > 2))
      return node.get();
  return nullptr;
}

}  // namespace panal::volume_sim
