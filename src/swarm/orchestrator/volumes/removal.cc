// Decides when the copies of a removed volume are deleted. Until then, a user can undelete it.
#include <algorithm>

#include "swarm/orchestrator/volumes/group.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// A node needs space if less than one part in this many of its disk is free.
static constexpr uint64_t kLowSpaceDivisor = 20;

// Whether the node's disk is nearly full, or a volume that is in use does not fit on it.
static bool needs_space(const VolumeGroup& group, const std::string& node_id) {
  const auto* storage = group.observations.storage(node_id);
  if (!storage || !storage->is_connected) return false;
  if (storage->free_bytes < storage->total_bytes / kLowSpaceDivisor) return true;
  return std::ranges::any_of(group.draft.base.indexes.volumes_by_node(node_id), [&](const std::string& id) {
    const ClusterVolume& other = *group.draft.base.volume(id);
    const VolumeReport* report = group.observations.report(other, node_id);
    return report && !other.removal && (report->is_out_of_space || find_problem(*report, "full"));
  });
}

// A node deletes one copy at a time, in the order of their removal, because each may free enough.
static bool is_next_to_delete(const VolumeGroup& group, const ClusterVolume& volume,
                              const std::string& node_id) {
  const auto order = [](const ClusterVolume& removed) {
    return std::tie(removed.removal->time, removed.meta.id);
  };
  return std::ranges::none_of(group.draft.base.indexes.volumes_by_node(node_id), [&](const std::string& id) {
    const ClusterVolume& other = *group.draft.base.volume(id);
    if (role_of(other, node_id) != VolumeRole::kRetired) return other.removal && order(other) < order(volume);
    const VolumeReport* report = group.observations.report(other, node_id);
    return (other.is_removed || other.removal) && report && report->has_copy;
  });
}

void reconcile_delayed_removal(const VolumeGroup& group, ClusterVolume& volume) {
  const auto must_delete = [&](const std::string& node_id) {
    return needs_space(group, node_id) && is_next_to_delete(group, volume, node_id);
  };
  for (const std::string& id : std::vector(volume.replicas))
    if (must_delete(id)) retire_node(volume, id);

  // Unlike has_elapsed(), this does not count a clock that was set back as the end of the delay.
  const WallTime deadline = volume.removal->time + kRemovalDelay;
  group.wake_after(deadline - group.draft.now);
  const bool has_copy = group.draft.node(volume.primary) || !volume.replicas.empty();
  if (group.draft.now >= deadline || !has_copy || must_delete(volume.primary))
    mark_removed(volume, group.draft.now);
}

}  // namespace panal
