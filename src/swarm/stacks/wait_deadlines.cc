#include "swarm/stacks/wait_deadlines.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/verdict/slot_faults.h"
#include "swarm/volumes/mounts.h"

namespace panal {

static constexpr Duration kUnschedulableTimeout = 30s;
// It outlasts the failover of a volume, and the restart of a node's daemon.
static constexpr Duration kRecoverableWaitTimeout = kDaemonRestartGrace + 1min;
// The store has only the coarse progress of a copy.
static constexpr Duration kVolumeProgressTimeout = 1h;

static Duration wait_timeout(WorkloadReason reason) {
  const bool may_recover = reason == WorkloadReason::kVolume || reason == WorkloadReason::kPreviousTask ||
                           reason == WorkloadReason::kNodeDown || reason == WorkloadReason::kSlowStart;
  return may_recover ? kRecoverableWaitTimeout : kUnschedulableTimeout;
}

static bool is_copying_volume(const Store& store, const TaskSpec& spec, WallTime now) {
  return std::ranges::any_of(cluster_volume_names(store, spec), [&](const std::string& name) {
    const ClusterVolume* volume = store.volume_by_name(name);
    return volume && volume->operation && volume->operation->error.empty() &&
           !has_elapsed(now, volume->meta.updated, kVolumeProgressTimeout);
  });
}

// Such a task is about to release its address, ports, devices and volumes.
static bool is_in_stop_grace(const ClusterTask& task, WallTime now) {
  const std::optional<int64_t>& grace = task.spec.container.stop_grace_period;
  return grace && !should_run(task) && is_placed(task) &&
         !has_elapsed(now, task.meta.updated, clamped_duration(*grace));
}

// Returns kNone if the task does not wait, or only for something that has an end of its own.
static WorkloadReason find_task_wait(const Store& store, const ClusterTask& task, WallTime now) {
  const TaskStatus& status = task.status;
  if (!should_run(task) || is_terminal(status.state) || is_stranded(store, task))
    return WorkloadReason::kNone;
  if (const Node* node = store.node(task.node_id); node && !is_node_serving(*node))
    return WorkloadReason::kNodeDown;
  if (status.wait_reason != WaitReason::kNone) return workload_reason(status.wait_reason);
  // The node fails a task whose pull stalls, or whose health check does not pass.
  const bool is_up_to_node = status.state == TaskState::kPreparing || status.state >= TaskState::kStarting;
  if (is_up_to_node || now < task.not_before) return WorkloadReason::kNone;
  const std::string hold = find_restore_hold(store, task);
  const bool is_held = !hold.empty() && hold != kRehearsalHold;
  return is_held ? WorkloadReason::kNone : WorkloadReason::kSlowStart;
}

static std::string describe_task_wait(const ClusterTask& task, WorkloadReason reason) {
  if (reason == WorkloadReason::kNodeDown) return describe_slot_fault({SlotFault::Reason::kNodeDown, &task});
  if (reason == WorkloadReason::kSlowStart)
    return fmt::format("a task stays in the state {}", name_of(task.status.state));
  return task.status.error.empty() ? task.status.message : task.status.error;
}

Duration WaitDeadlines::observe(const std::string& id, WorkloadReason reason, WallTime now) {
  if (reason == WorkloadReason::kNone) {
    waits_.erase(id);
    return {};
  }
  Entry& entry = waits_[id];
  if (entry.reason != reason || entry.since > now) entry = {reason, now};
  return now - entry.since;
}

bool WaitDeadlines::is_overdue(const Service& service, bool is_stuck, WallTime now) {
  return observe("stuck/" + service.meta.id, is_stuck ? WorkloadReason::kOther : WorkloadReason::kNone,
                 now) >= kRecoverableWaitTimeout;
}

Result<> WaitDeadlines::check(const Store& store, const Service& service, WallTime now) {
  const auto& task_ids = store.indexes.tasks_by_service(service.meta.id);
  const bool makes_progress = is_copying_volume(store, service.spec.task, now) ||
                              std::ranges::any_of(task_ids, [&](const std::string& id) {
                                return is_in_stop_grace(*store.task(id), now);
                              });
  for (const std::string& id : task_ids) {
    const ClusterTask& task = *store.task(id);
    const WorkloadReason reason = makes_progress ? WorkloadReason::kNone : find_task_wait(store, task, now);
    if (observe(id, reason, now) >= wait_timeout(reason))
      return fail(Code::kConflict, describe_task_wait(task, reason));
  }

  // With the order stop-first, the leader creates no task that it cannot place. The update fails by itself
  // after its monitor period, unless it tolerates failures.
  const bool is_blocked = !makes_progress && is_rollout_active(service);
  const WorkloadReason reason = workload_reason(is_blocked ? service.update->wait.reason : WaitReason::kNone);
  const Duration monitor = clamped_duration(effective_update_config(service).monitor);
  if (observe(service.meta.id, reason, now) < monitor + wait_timeout(reason)) return {};
  return fail(Code::kConflict, service.update->wait.message);
}

}  // namespace panal
