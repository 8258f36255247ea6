// Chooses the nodes that keep replicas of a cluster volume. The primary is the node that may write to the
// volume, and a replica is a copy of its snapshots on another node. When a replica is retired, its node
// deletes it. A group holds the volumes and services that must be on one node; see group.h.
#include <fmt/format.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/orchestrator/volumes/steps.h"
#include "swarm/volumes/transitions.h"

namespace panal {

static constexpr Duration kMaxOfflineTime = 1h;
static constexpr const char* kZoneLabel = "zone";

static std::string zone_of(const Node& node) {
  const auto label = node.spec.labels.find(kZoneLabel);
  return label == node.spec.labels.end() ? "" : label->second;
}

// Returns why the node cannot keep a copy, or an empty string.
static std::string find_replica_error(const VolumeGroup& group, const ClusterVolume& volume,
                                      const std::string& node_id) {
  const VolumeReport* report = group.observations.report(volume, node_id);
  if (!report) return {};
  return report->is_out_of_space ? "the node does not have enough free space" : report->error;
}

// Whether the replica counts towards the desired number. If not, it stays only until it has been replaced.
static bool is_useful(const VolumeGroup& group, const ClusterVolume& volume, const Node& node) {
  const std::string& id = node.meta.id;
  if (!group.is_eligible(node) || !group.supports_snapshots(id) ||
      !find_replica_error(group, volume, id).empty())
    return false;
  // The node's last write is no earlier than the one that marked it down, so the offline time counts from it.
  return group.is_ready(id) || !group.draft.has_elapsed(group.subject(), node.meta.updated, kMaxOfflineTime);
}

// Returns the number of the group's other volumes that have a replica on the node. Sharing nodes lets the
// whole group fail over without a further copy.
static size_t count_siblings(const VolumeGroup& group, const ClusterVolume& volume,
                             const std::string& node_id) {
  return static_cast<size_t>(std::ranges::count_if(group.volumes, [&](const ClusterVolume& other) {
    return other.meta.id != volume.meta.id && role_of(other, node_id) == VolumeRole::kReplica;
  }));
}

// Returns the node for an additional replica, or null. It prefers nodes without a recent failure, then those
// of the group's other replicas, then a zone without a copy, then the most free space. `useful` lists the
// replicas for which is_useful() is true.
static const Node* choose_replica_node(const VolumeGroup& group, const ClusterVolume& volume,
                                       const std::vector<std::string>& useful) {
  std::set<std::string> zones = {zone_of(*group.draft.node(volume.primary))};
  for (const std::string& id : useful) zones.insert(zone_of(*group.draft.node(id)));
  const Node* best = nullptr;
  std::tuple<bool, size_t, bool, uint64_t> best_rank;
  for (const auto& [id, node] : group.draft.base.nodes) {
    const VolumeRole role = role_of(volume, id);
    if (role == VolumeRole::kPrimary || role == VolumeRole::kReplica || !is_schedulable(node)) continue;
    const auto* storage = group.observations.storage(id);
    const std::tuple rank(!group.recent_failure(volume, id), count_siblings(group, volume, id),
                          !zones.contains(zone_of(node)), storage ? storage->free_bytes : 0);
    if ((best && rank <= best_rank) || !group.has_room(volume, id) || !is_useful(group, volume, node) ||
        group.is_backing_off(volume, id))
      continue;
    best = &node;
    best_rank = rank;
  }
  return best;
}

// Retires the replicas beyond the desired number, and removes them from `useful`. It prefers to keep those
// that have a snapshot, then those on a ready node, outside the primary's zone, with the group's other
// replicas, and with the newest snapshot.
static void retire_surplus(const VolumeGroup& group, ClusterVolume& volume, std::vector<std::string>& useful,
                           size_t desired) {
  const std::string primary_zone = zone_of(*group.draft.node(volume.primary));
  std::ranges::stable_sort(useful, std::greater<>(), [&](const std::string& id) {
    const SnapshotId snapshot = group.snapshot_on(volume, id);
    return std::tuple(snapshot.is_set(), group.is_ready(id), zone_of(*group.draft.node(id)) != primary_zone,
                      count_siblings(group, volume, id), snapshot);
  });
  for (; useful.size() > desired; useful.pop_back()) retire_node(volume, useful.back());
}

// Retires the replicas that are not in `useful`. A replica that may have a snapshot is retired only when
// enough others are complete, because it could be the only copy besides the primary's.
static void retire_replaced(const VolumeGroup& group, ClusterVolume& volume,
                            const std::vector<std::string>& useful, size_t desired) {
  const auto is_complete = [&](const std::string& id) {
    const SnapshotId snapshot = group.snapshot_on(volume, id);
    return snapshot.is_set() && descends_from(volume, snapshot);
  };
  const bool is_replaced = static_cast<size_t>(std::ranges::count_if(useful, is_complete)) >= desired;
  for (const std::string& id : std::vector(volume.replicas)) {
    // A replica without a complete snapshot protects nothing, so it need not wait for its replacement.
    const bool is_empty = group.observations.is_connected(id) && !group.snapshot_on(volume, id).is_set();
    if (std::ranges::count(useful, id) > 0 || (!is_replaced && !is_empty)) continue;
    if (const std::string error = find_replica_error(group, volume, id); !error.empty())
      group.record_failure(volume, id, error);
    retire_node(volume, id);
  }
}

void reconcile_replicas(const VolumeGroup& group, ClusterVolume& volume) {
  // No copy is deleted before the primary has confirmed that it has the data in this epoch.
  const VolumeReport* primary = group.observations.report(volume, volume.primary);
  if (volume.operation || !primary || primary->epoch != volume.epoch || !primary->has_copy ||
      !group.observations.is_connected(volume.primary))
    return;

  // Replication sends snapshots, so a primary that cannot take any has no replicas.
  const bool can_replicate = group.supports_snapshots(volume.primary);
  const size_t desired = can_replicate ? volume.options.replicas : 0;
  std::vector<std::string> useful;
  for (const std::string& id : volume.replicas)
    if (is_useful(group, volume, *group.draft.node(id))) useful.push_back(id);
  retire_surplus(group, volume, useful, desired);
  retire_replaced(group, volume, useful, desired);
  while (useful.size() < desired) {
    const Node* node = choose_replica_node(group, volume, useful);
    if (!node) break;
    add_replica(volume, node->meta.id);
    useful.push_back(node->meta.id);
  }

  volume.replica_warning.clear();
  // No further node qualifies now, so the group is reconciled again when a node changes.
  if (useful.size() < desired) group.wait_for_nodes();
  if (volume.replicas.size() >= volume.options.replicas) return;
  const std::string reason =
      can_replicate
          ? "no other node can run its services, supports snapshots and has enough free space"
          : group.name_of(volume.primary) +
                " cannot take snapshots: " + group.observations.storage(volume.primary)->snapshot_error;
  volume.replica_warning = fmt::format("volume {} has {} of {} replicas, because {}", volume.name,
                                       volume.replicas.size(), volume.options.replicas, reason);
}

}  // namespace panal
