// Moves a group of cluster volumes to another node without losing data. A group is the volumes and services
// that must be on one node. The primary is the node that writes to the volumes now, and the target is the
// node that becomes their primary in a new epoch. advance_move() describes the phases.
#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/orchestrator/volumes/group.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// A move is cancelled after failing without progress for this long. The tasks are down in the last phase.
static constexpr Duration kPreparingTimeout = 1min, kExecutingTimeout = 20s;
// Each progress update is a Raft write, so a transfer has at most this many, and none in quick succession.
static constexpr uint64_t kProgressSteps = 50;
static constexpr Duration kProgressInterval = 1s;

// ---- Completing

// Whether the target has confirmed the final snapshot, which the primary took after the tasks had stopped.
static bool has_arrived(const VolumeGroup& group, const ClusterVolume& volume) {
  const OperationProgress* progress = group.progress_of(volume);
  if (volume.operation->phase != VolumeOperationPhase::kExecuting || !progress ||
      progress->state != OperationState::kDone)
    return false;
  const std::string& target = volume.operation->target;
  const SnapshotId last = group.observations.report(volume, volume.primary)->snapshot;
  return last.is_set() && group.observations.is_connected(target) &&
         group.snapshot_on(volume, target) == last;
}

void complete_move(VolumeGroup& group) {
  // The group's volumes switch together, so none does until all have arrived.
  const auto is_pending = [&](const ClusterVolume& volume) {
    return is_moving(volume) && (!group.is_ready(volume.operation->target) || !has_arrived(group, volume));
  };
  if (std::ranges::any_of(group.volumes, is_pending)) return;
  for (ClusterVolume& volume : group.volumes) {
    if (!is_moving(volume)) continue;
    const std::string target = volume.operation->target;
    const SnapshotId base = group.snapshot_on(volume, target);
    finish_operation(volume, /*error=*/"", group.draft.now);
    start_epoch(volume,
                {.node_id = target, .cause = EpochCause::kMove, .base = base, .time = group.draft.now});
    // The target has proved to work, so its earlier failures are forgotten.
    std::erase_if(volume.failures,
                  [&](const VolumeNodeFailure& failure) { return failure.node_id == target; });
  }
}

// ---- Starting

static bool has_current_task(const VolumeGroup& group, const Service& service, const std::string& node_id) {
  return std::ranges::any_of(group.draft.tasks_of(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *group.draft.task(id);
    return task.node_id == node_id && is_placed(task) && should_run(task) &&
           task.spec_version == service.spec_version;
  });
}

// Whether the group must move although no user has asked for it: its volumes are on different nodes, or its
// primary cannot run its services. As for other tasks, a running task stays on a paused or full node, but a
// new one does not start there.
static bool needs_move(const VolumeGroup& group) {
  const Node& primary = *group.draft.node(group.volumes.front().primary);
  // The volumes of stopped services and of jobs leave a drained node, too, because it may be removed next.
  if (group.active_services.empty())
    return !group.services.empty() && primary.spec.availability == Availability::kDrain;
  const auto is_elsewhere = [&](const ClusterVolume& volume) { return volume.primary != primary.meta.id; };
  if (std::ranges::any_of(group.volumes, is_elsewhere)) return true;
  const auto can_stay = [&](const Service* service) {
    return primary.spec.availability != Availability::kDrain &&
           satisfies_constraints(service->spec.task, primary) &&
           has_current_task(group, *service, primary.meta.id);
  };
  return !std::ranges::all_of(group.active_services, can_stay) && !group.can_run_services(primary);
}

// Sets the `wait_reason` of volumes that must move but have no target. It stays empty if no node could run
// their only service anyway: its tasks then stop, and the scheduler explains why.
static void explain_blocked_move(VolumeGroup& group) {
  for (ClusterVolume& volume : group.volumes) {
    for (const VolumeNodeFailure& failure : volume.failures)
      if (const Node* node = group.draft.node(failure.node_id); node && group.can_run_services(*node))
        volume.wait_reason = "cannot copy volume " + volume.name + " from " + group.name_of(volume.primary) +
                             " to " + display_name(*node) + ": " + failure.error;
    if (volume.wait_reason.empty() && group.active_services.size() > 1)
      volume.wait_reason = "no node can run all the services that share volume " + volume.name;
    if (volume.wait_reason.empty() && volume.primary != group.volumes.front().primary)
      volume.wait_reason = "volume " + volume.name + " cannot join volume " + group.volumes.front().name +
                           ", because no node can run their service";
  }
}

// ---- Cancelling

// Returns why the volume cannot be copied to its target, or an empty string. A transient error counts only
// after the transfer has made no progress for the timeout of its phase.
static std::string find_transfer_error(const VolumeGroup& group, const ClusterVolume& volume) {
  const OperationProgress* progress = group.progress_of(volume);
  const std::string error = progress ? progress->error : "";
  if (progress && progress->state == OperationState::kFailed)
    return error.empty() ? "the transfer failed" : error;
  // A transfer without an error may be slow or queued, but a finished one only waits for the target's report.
  const bool is_done = progress && progress->state == OperationState::kDone;
  if (is_done ? has_arrived(group, volume) : error.empty()) return {};
  const Duration timeout =
      volume.operation->phase == VolumeOperationPhase::kPreparing ? kPreparingTimeout : kExecutingTimeout;
  const Duration remaining = timeout - group.observations.stalled_for(volume);
  group.wake_after(remaining);
  if (remaining > 0s) return {};
  return is_done ? "the node has not confirmed the transfer" : error;
}

// Returns why the group's move must be cancelled, or an empty string. A failed transfer is also recorded
// against the target, which then backs off.
static std::string find_cancel_reason(VolumeGroup& group, const VolumeOperation& move) {
  const Node* target = group.draft.node(move.target);
  if (!target || !group.is_ready(move.target)) return group.name_of(move.target) + " is not available";
  if (!group.can_run_services(*target)) return display_name(*target) + " cannot run the volume's services";
  // A move that the leader started by itself is dropped if its cause is gone and the tasks have not stopped
  // yet.
  if (!move.is_requested && move.phase == VolumeOperationPhase::kPreparing && !needs_move(group))
    return "it is no longer needed";
  for (ClusterVolume& volume : group.volumes) {
    if (!is_moving(volume)) continue;
    if (volume.operation->target != move.target) return "a volume of the same service is moving elsewhere";
    if (std::string error = find_transfer_error(group, volume); !error.empty()) {
      group.record_failure(volume, move.target, error);
      return error;
    }
  }
  return {};
}

// ---- Advancing

// Copies the primary's progress and error into the volume's record, where task messages read them. The limits
// at the top of this file keep these writes rare.
static void record_progress(const VolumeGroup& group, ClusterVolume& volume) {
  const OperationProgress* progress = group.progress_of(volume);
  VolumeOperation& move = *volume.operation;
  if (!progress || progress->state != OperationState::kRunning) return;
  // The count can decrease, because each transfer, including a retry, starts at zero.
  const uint64_t distance = std::max(progress->copied_bytes, move.copied_bytes) -
                            std::min(progress->copied_bytes, move.copied_bytes);
  if (progress->error == move.error && distance <= progress->total_bytes / kProgressSteps) return;
  if (!group.draft.has_elapsed(group.subject(), volume.meta.updated, kProgressInterval)) return;
  move.copied_bytes = progress->copied_bytes;
  move.total_bytes = progress->total_bytes;
  move.error = progress->error;
}

// Moves each volume to the next phase that is due. A move copies the data while the tasks run (kPreparing),
// stops them (kStopping), and sends the rest (kExecuting). The tasks stop only when all volumes of the group
// have finished their initial copy.
static void advance_move(VolumeGroup& group) {
  const bool is_prepared = std::ranges::all_of(group.volumes, [&](const ClusterVolume& volume) {
    const OperationProgress* progress = group.progress_of(volume);
    return !is_moving(volume) || volume.operation->phase != VolumeOperationPhase::kPreparing ||
           (progress && progress->state == OperationState::kPrepared);
  });
  for (ClusterVolume& volume : group.volumes) {
    if (!is_moving(volume)) continue;
    VolumeOperation& move = *volume.operation;
    if (move.phase == VolumeOperationPhase::kPreparing && is_prepared) {
      move.phase = VolumeOperationPhase::kStopping;
      move.copied_bytes = move.total_bytes;
      move.error.clear();
    }
    if (move.phase == VolumeOperationPhase::kStopping && !group.has_live_task(volume))
      move.phase = VolumeOperationPhase::kExecuting;
    record_progress(group, volume);
  }
}

void reconcile_move(VolumeGroup& group) {
  // The operation of the first moving volume stands for the whole group.
  std::optional<VolumeOperation> move;
  if (const auto moving = std::ranges::find_if(group.volumes, is_moving); moving != group.volumes.end())
    move = moving->operation;
  if (const std::string reason = move ? find_cancel_reason(group, *move) : ""; !reason.empty()) {
    for (ClusterVolume& volume : group.volumes) finish_operation(volume, reason, group.draft.now);
    move.reset();
  }

  if (!move) {
    if (!needs_move(group)) return;
    const Node* target = choose_primary(group);
    if (!target) return explain_blocked_move(group);
    move = VolumeOperation{.target = target->meta.id};
  }
  for (ClusterVolume& volume : group.volumes) {
    // Every other volume joins the move, unless it is busy or already on the target.
    if (volume.operation || volume.primary == move->target) continue;
    start_move(volume, move->target, group.draft.now);
    volume.operation->is_requested = move->is_requested;
  }
  advance_move(group);
}

}  // namespace panal
