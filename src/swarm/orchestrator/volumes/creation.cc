// Chooses the first node of a cluster volume (model/cluster_volume.h), and follows the volume's creation or
// adoption there. A namesake is a local volume that has the name of the cluster volume.
#include <fmt/core.h>

#include <algorithm>

#include "base/shell_words.h"
#include "base/text.h"
#include "model/cluster_state.h"
#include "swarm/orchestrator/volumes/group.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/volumes/failover_candidates.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// Advances a creation or an adoption according to the primary's report. An adoption converts a local volume,
// so it first waits for the tasks that use it. If it fails, the cluster volume is removed again.
static void follow_operation(const VolumeGroup& group, ClusterVolume& volume) {
  VolumeOperation& operation = *volume.operation;
  if (operation.phase == VolumeOperationPhase::kStopping && !group.has_live_task(volume))
    operation.phase = VolumeOperationPhase::kExecuting;
  const OperationProgress* progress = group.progress_of(volume);
  if (!progress) return;
  if (progress->state == OperationState::kDone) {
    volume.has_data = true;
    volume.failures.clear();
    return finish_operation(volume, /*error=*/"", group.draft.now);
  }
  if (progress->state != OperationState::kFailed) return;

  const std::string error = progress->error.empty() ? "the node gave no reason" : progress->error;
  const bool is_adoption = operation.kind == VolumeOperationKind::kAdopt;
  finish_operation(volume, error, group.draft.now);
  if (!is_adoption) return group.record_failure(volume, volume.primary, error);
  // The local volume is unchanged, so the node has nothing to delete.
  mark_removed(volume, group.draft.now);
  volume.retired.clear();
}

// Returns the node on which a service last used a local volume of this name, or null. The managers cannot
// know whether that volume still exists, so the creation starts there and fails if it does.
static const Node* find_local_namesake(const VolumeGroup& group, const ClusterVolume& volume) {
  const auto location = find_local_volume(group.draft.base, volume.name, /*service_name=*/"");
  return location ? location->node : nullptr;
}

// Whether the volume should be created on another node. A node that has failed for any reason but its disk
// space keeps the volume, because it may have a local volume with the data that the user expects.
static bool needs_other_node(const VolumeGroup& group, const ClusterVolume& volume) {
  if (!group.draft.node(volume.primary)) return true;  // It has none yet, or the node was removed.
  if (find_local_namesake(group, volume)) return false;
  if (!volume.operation) return !group.has_room(volume, volume.primary);  // The last attempt has failed.
  // A creation in progress moves if its node is lost and has reported no recent failure. An adoption
  // never moves, because the data is on that node.
  return volume.operation->kind == VolumeOperationKind::kCreate && group.is_lost(volume.primary) &&
         !group.recent_failure(volume, volume.primary);
}

static std::string suggest_empty_volume(const ClusterVolume& volume) {
  return "to start with an empty volume on another node, run: panal volume move " + volume.name;
}

// Returns why the volume must not be created empty, or an empty string. After the swarm was restored from a
// backup, the nodes have copies of the volumes that are newer than that backup.
static std::string explain_unlisted_copy(const VolumeGroup& group, const ClusterVolume& volume) {
  // A user has decided already.
  if (volume.operation &&
      (volume.operation->is_requested || volume.operation->kind != VolumeOperationKind::kCreate))
    return {};
  const auto copies = group.observations.namesakes(volume);
  const std::string newest = find_newest_namesake(volume, copies);
  if (newest.empty()) return {};
  const std::string node = group.name_of(newest);
  return fmt::format(
      "{} has a volume named {} ({}) that the swarm does not list: to use its data, run: panal volume adopt "
      "--node {} {}; {}",
      node, volume.name, human_size(static_cast<double>(copies.at(newest).size_bytes)), shell_quote(node),
      volume.name, suggest_empty_volume(volume));
}

// Returns a node that is about to report to a new leader, or null. It may have an unlisted copy.
static const Node* find_awaited_node(const VolumeGroup& group) {
  for (const auto& [id, node] : group.draft.base.nodes) {
    const Duration remaining = group.observations.time_to_report(id);
    if (remaining <= 0s || group.is_lost(id)) continue;
    group.wake_after(std::min<Duration>(remaining, 1s));
    return &node;
  }
  return nullptr;
}

void reconcile_creation(const VolumeGroup& group, ClusterVolume& volume) {
  const WallTime now = group.draft.now;
  if (std::string reason = explain_unlisted_copy(group, volume); !reason.empty()) {
    finish_operation(volume, reason, now);
    volume.wait_reason = std::move(reason);
    return group.wait_for_nodes();
  }
  if (!volume.operation && group.draft.base.cluster.restore_holds.contains(creation_hold_key(volume.name))) {
    volume.wait_reason = "volume " + volume.name + " is waiting for a surviving node to join";
    return group.wait_for_nodes();
  }
  if (volume.operation) follow_operation(group, volume);
  if (volume.has_data || volume.is_removed) return;
  // An adoption cannot continue on another node, so it fails together with its node.
  if (volume.operation && volume.operation->kind == VolumeOperationKind::kAdopt &&
      !group.draft.node(volume.primary)) {
    finish_operation(volume, "its node was removed from the swarm", now);
    return mark_removed(volume, now);
  }

  const Node* namesake = find_local_namesake(group, volume);
  if (needs_other_node(group, volume)) {
    if (const Node* awaited = volume.primary.empty() ? find_awaited_node(group) : nullptr) {
      volume.wait_reason = "waiting for " + display_name(*awaited) + " to report its volumes";
      return group.wait_for_nodes();
    }
    const Node* node = namesake ? namesake : choose_primary(group);
    if (node) start_creation(volume, node->meta.id, VolumeOperationKind::kCreate, now);
  }
  if (!group.draft.node(volume.primary)) return;  // The scheduler explains why no node fits.

  // A failed creation is retried on the same node after a backoff.
  if (!volume.operation && !group.is_backing_off(volume, volume.primary))
    start_creation(volume, volume.primary, VolumeOperationKind::kCreate, now);
  const std::string primary = group.name_of(volume.primary);
  const bool is_adopting = volume.operation && volume.operation->kind == VolumeOperationKind::kAdopt;
  if (const VolumeNodeFailure* failure = group.recent_failure(volume, volume.primary);
      failure && !is_adopting)
    volume.wait_reason = "cannot create volume " + volume.name + " on " + primary + ": " + failure->error;
  else if (group.is_lost(volume.primary))
    volume.wait_reason = "volume " + volume.name + " is waiting for " + primary + ", which is down" +
                         (namesake && !is_adopting ? "; " + suggest_empty_volume(volume) : "");
}

}  // namespace panal
