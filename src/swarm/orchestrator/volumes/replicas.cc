// Chooses the nodes that keep replicas of a cluster volume. The primary is the node that may write to the
// volume, and a replica is a copy of its snapshots on another node. When a replica is retired, its node
// deletes it. A group holds the volumes and services that must be on one node; see group.h.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"
#include "swarm/orchestrator/volumes/group.h"
#include "swarm/volumes/declared_options.h"
#include "swarm/volumes/transitions.h"

namespace panal {

static constexpr Duration kMaxOfflineTime = 1h;
static constexpr const char* kZoneLabel = "zone";
static constexpr size_t kMaxObstacles = 3;  // in one warning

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
  if (!group.may_hold_replica(volume, node) || !group.supports_snapshots(id) ||
      !find_replica_error(group, volume, id).empty())
    return false;
  // The node's last write is no earlier than the one that marked it down, so the offline time counts from it.
  return !group.is_lost(id) || !group.draft.has_elapsed(group.subject(), node.meta.updated, kMaxOfflineTime);
}

// Returns the number of the group's other volumes that have a replica on the node. A group can fail
// over only to a node that has all its volumes.
static size_t count_siblings(const VolumeGroup& group, const ClusterVolume& volume,
                             const std::string& node_id) {
  return static_cast<size_t>(std::ranges::count_if(group.volumes, [&](const ClusterVolume& other) {
    return other.meta.id != volume.meta.id && role_of(other, node_id) == VolumeRole::kReplica;
  }));
}

// Whether the node could become a replica now.
static bool can_take_replica(const VolumeGroup& group, const ClusterVolume& volume, const Node& node) {
  const VolumeRole role = role_of(volume, node.meta.id);
  return role != VolumeRole::kPrimary && role != VolumeRole::kReplica && is_schedulable(node) &&
         group.has_room(volume, node.meta.id) && is_useful(group, volume, node) &&
         !group.is_backing_off(volume, node.meta.id);
}

// Returns the node for an additional replica, or null. It prefers the nodes in `shared`, then nodes without a
// recent failure, those that can hold the whole group, those that can run its services, those of its other
// replicas, a zone without a copy, and the most free space. `useful` lists the replicas that count.
static const Node* choose_replica_node(const VolumeGroup& group, const ClusterVolume& volume,
                                       const std::vector<std::string>& useful,
                                       const std::vector<std::string>& shared) {
  std::set<std::string> zones = {zone_of(*group.draft.node(volume.primary))};
  for (const std::string& id : useful) zones.insert(zone_of(*group.draft.node(id)));
  const Node* best = nullptr;
  std::tuple<bool, bool, bool, bool, size_t, bool, uint64_t> best_rank;
  for (const auto& [id, node] : group.draft.base.nodes) {
    if (!can_take_replica(group, volume, node)) continue;
    const auto fits = [&](const ClusterVolume& member) {
      return role_of(member, id) == VolumeRole::kReplica ||
             (group.may_hold_replica(member, node) && group.has_room(member, id));
    };
    const auto* storage = group.observations.storage(id);
    const std::tuple rank(std::ranges::count(shared, id) > 0, !group.recent_failure(volume, id),
                          std::ranges::all_of(group.volumes, fits), group.is_eligible(node),
                          count_siblings(group, volume, id), !zones.contains(zone_of(node)),
                          storage ? storage->free_bytes : 0);
    if (best && rank <= best_rank) continue;
    best = &node;
    best_rank = rank;
  }
  return best;
}

// Removes replicas outside `shared` from `useful` for as long as nodes in `shared` can replace them.
static void drop_separate_replicas(const VolumeGroup& group, const ClusterVolume& volume,
                                   std::vector<std::string>& useful, const std::vector<std::string>& shared,
                                   size_t desired) {
  const auto is_shared = [&](const std::string& id) { return std::ranges::count(shared, id) > 0; };
  const auto additional = static_cast<size_t>(std::ranges::count_if(shared, [&](const std::string& id) {
    // After a failure, the node would only be tried and dropped again.
    return !group.recent_failure(volume, id) && can_take_replica(group, volume, *group.draft.node(id));
  }));
  std::ranges::stable_sort(useful, std::greater<>(), [&](const std::string& id) {
    return std::pair(is_shared(id), group.snapshot_on(volume, id).is_set());
  });
  while (!shared.empty() && !useful.empty() && !is_shared(useful.back()) &&
         useful.size() + additional > desired)
    useful.pop_back();
}

// Retires the replicas beyond the desired number, and removes them from `useful`. It prefers to keep those
// that have a snapshot, then those on a ready node, with the group's other replicas, on a node that can
// run its services, outside the primary's zone, and with the newest snapshot.
static void retire_surplus(const VolumeGroup& group, ClusterVolume& volume, std::vector<std::string>& useful,
                           size_t desired) {
  const std::string primary_zone = zone_of(*group.draft.node(volume.primary));
  std::ranges::stable_sort(useful, std::greater<>(), [&](const std::string& id) {
    const SnapshotId snapshot = group.snapshot_on(volume, id);
    return std::tuple(snapshot.is_set(), group.is_ready(id), count_siblings(group, volume, id),
                      group.is_eligible(*group.draft.node(id)),
                      zone_of(*group.draft.node(id)) != primary_zone, snapshot);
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

// Returns why the node has no replica, as a clause. The obstacles that a user is least likely to guess have
// the lowest numbers.
static std::pair<int, std::string> find_obstacle(const VolumeGroup& group, const ClusterVolume& volume,
                                                 const Node& node) {
  const std::string &id = node.meta.id, &name = display_name(node);
  if (const VolumeNodeFailure* failure = group.recent_failure(volume, id))
    return {0, "the copy on " + name + " has failed: " + failure->error};
  if (!group.supports_snapshots(id))
    return {1, name + " cannot take snapshots: " + group.observations.storage(id)->snapshot_error};
  if (!group.has_room(volume, id)) return {1, name + " does not have enough free space"};
  if (!group.is_ready(id)) return {2, name + " is down"};
  if (!is_schedulable(node))
    return {2, name + (node.spec.availability == Availability::kDrain ? " is drained" : " is paused")};
  if (!group.may_hold_replica(volume, node)) return {3, name + " cannot run its services"};
  return {0, "the copy on " + name + " has failed: " + find_replica_error(group, volume, id)};
}

static std::string explain_missing_replicas(const VolumeGroup& group, const ClusterVolume& volume) {
  if (!group.supports_snapshots(volume.primary))
    return group.name_of(volume.primary) +
           " cannot take snapshots: " + group.observations.storage(volume.primary)->snapshot_error;
  std::vector<std::pair<int, std::string>> obstacles;
  for (const auto& [id, node] : group.draft.base.nodes)
    if (id != volume.primary && role_of(volume, id) != VolumeRole::kReplica)
      obstacles.push_back(find_obstacle(group, volume, node));
  if (obstacles.empty()) return "the swarm has no other node";
  std::ranges::sort(obstacles);
  std::vector<std::string> clauses;
  for (size_t i = 0; i < std::min(obstacles.size(), kMaxObstacles); ++i)
    clauses.push_back(obstacles[i].second);
  if (obstacles.size() > kMaxObstacles) clauses.emplace_back("no other node qualifies");
  return join(clauses, "; ");
}

// Returns the replicas that count towards the desired number. `shared` are those of the group's previous
// volume.
static std::vector<std::string> place_replicas(const VolumeGroup& group, ClusterVolume& volume,
                                               const std::vector<std::string>& shared) {
  // Replication sends snapshots, so a primary that cannot take any has no replicas.
  size_t desired = group.supports_snapshots(volume.primary) ? volume.options.replicas : 0;
  std::vector<std::string> useful;
  for (const std::string& id : volume.replicas)
    if (is_useful(group, volume, *group.draft.node(id))) useful.push_back(id);
  // No rollback could bring a deleted replica back.
  if (useful.size() > desired && may_restore_options(group.draft.base, volume)) {
    desired = useful.size();
    group.wake_after(2s);  // The end of a deployment writes nothing that the planner watches.
  }
  drop_separate_replicas(group, volume, useful, shared, desired);
  retire_surplus(group, volume, useful, desired);
  retire_replaced(group, volume, useful, desired);
  while (useful.size() < desired) {
    const Node* node = choose_replica_node(group, volume, useful, shared);
    if (!node) break;
    add_replica(volume, node->meta.id);
    useful.push_back(node->meta.id);
  }

  volume.replica_warning.clear();
  // No further node qualifies now, so the group is reconciled again when a node changes.
  if (useful.size() < desired) group.wait_for_nodes();
  if (volume.replicas.size() < volume.options.replicas)
    volume.replica_warning =
        fmt::format("volume {} has {} of {} replicas, because {}", volume.name, volume.replicas.size(),
                    volume.options.replicas, explain_missing_replicas(group, volume));
  return useful;
}

void reconcile_replicas(const VolumeGroup& group, std::vector<ClusterVolume*> volumes) {
  // Each volume follows the nodes of the one before it, so the last one's nodes have the whole group.
  std::ranges::stable_sort(volumes, std::greater<>(),
                           [](const ClusterVolume* volume) { return volume->options.replicas; });
  std::vector<std::string> shared;
  for (ClusterVolume* volume : volumes) {
    // No copy is deleted before the primary has confirmed that it has the data in this epoch.
    const VolumeReport* primary = group.observations.report(*volume, volume->primary);
    if (!volume->operation && primary && primary->epoch == volume->epoch && primary->has_copy &&
        group.observations.is_connected(volume->primary))
      shared = place_replicas(group, *volume, shared);
  }
}

}  // namespace panal
