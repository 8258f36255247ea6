#include "sim/volumes/removed_primary.h"

#include <algorithm>

namespace panal::volume_sim {

void remove_primary_after_failover(sim::SimWorld& world, Faults& faults, Workload& workload,
                                   const std::function<void()>& write) {
  const auto store = [&world]() -> const Store& { return world.leader()->manager()->store(); };
  const auto index_of = [&world](const std::string& id) {
    return (*std::ranges::find_if(world.nodes, [&id](const auto& node) { return node->node_id() == id; }))
        ->index;
  };
  const ClusterVolume volume = store().volumes.begin()->second;
  if (volume.replicas.size() != 2 || world.shape.managers > 1) return;
  const int first = index_of(volume.primary);
  const int behind = index_of(volume.replicas[0]);
  const int ahead = index_of(volume.replicas[1]);
  const auto is_manager = [&world](int node) { return world.node(node).role() == NodeRole::kManager; };
  if (is_manager(first) || is_manager(behind) || is_manager(ahead)) return;

  faults.cut_power(behind);
  write();
  faults.cut_power(first);
  faults.cut_power(ahead);
  faults.start(behind);
  world.run_for(kFailoverTimeout);
  workload.fail_over(volume.name);
  world.run_for(kFailoverTimeout);
  if (!world.leader() || store().volume(volume.meta.id)->primary != volume.replicas[0]) return;

  faults.cut_power(behind);
  workload.remove_node(behind);
  world.run_for(kFailoverTimeout);  // Its lease expires.
  faults.start(ahead);
  world.run_for(kFailoverTimeout);
}

}  // namespace panal::volume_sim
