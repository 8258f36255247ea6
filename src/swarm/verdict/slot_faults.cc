#include "swarm/verdict/slot_faults.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"

namespace panal {

// How long a slot may be without a running task, and without an error that explains it. A task that follows a
// crash loop counts as failing until it has run for as long.
static constexpr Duration kSlowStartAge = 1min;

bool has_task_failed(const ClusterTask* task) {
  return task && (task->status.state == TaskState::kFailed || task->status.state == TaskState::kRejected);
}

bool is_task_blocked(const ClusterTask& task) {
  return task.status.state <= TaskState::kPending && should_run(task) &&
         task.status.wait_reason != WaitReason::kNone;
}

WallTime last_task_change(const ClusterTask& task) {
  return std::max({task.meta.created, task.meta.updated, task.status.time});
}

static void add_task_to_slot(const Store& store, const ClusterTask& task, SlotState& slot) {
  const auto is_newer_than = [&task](const ClusterTask* other) {
    return !other || other->meta.create_index < task.meta.create_index;
  };
  if (is_newer_than(slot.newest))
    slot.previous = std::exchange(slot.newest, &task);
  else if (is_newer_than(slot.previous))
    slot.previous = &task;

  if (task.desired_state != TaskState::kRunning || task.status.state != TaskState::kRunning) return;
  if (const Node* node = store.node(task.node_id); node && is_node_serving(*node)) slot.running = &task;
}

// The history keeps slots that were scaled away, and those of a global service on nodes that it has left.
static bool is_slot_wanted(const Store& store, const Service& service, const SlotState& slot) {
  const ClusterTask& task = *slot.newest;
  const ServiceMode mode = service.spec.mode;
  if (is_job(mode)) {
    if (!is_current_task(service, task) || task.status.state == TaskState::kComplete) return false;
  } else if (slot.running || task.desired_state == TaskState::kRemove) {
    return slot.running != nullptr;
  }
  if (mode != ServiceMode::kGlobal && mode != ServiceMode::kGlobalJob) return true;
  const Node* node = store.node(task.node_id);
  return node && is_schedulable(*node) && satisfies_placement(service.spec.task, *node);
}

// A scheduled job stays failed until a run completes, so that its fault does not end with each new start.
static SlotFault find_job_slot_fault(const Service& job, const SlotState& slot) {
  if (is_task_blocked(*slot.newest)) return {SlotFault::Reason::kPending, slot.newest};
  if (has_task_failed(slot.newest)) return {SlotFault::Reason::kFailing, slot.newest};
  const bool follows_failure =
      has_task_failed(slot.previous) && (is_current_task(job, *slot.previous) || has_schedule(job.spec));
  return follows_failure ? SlotFault{SlotFault::Reason::kFailing, slot.previous} : SlotFault{};
}

static SlotFault find_service_slot_fault(const Store& store, const Service& service, const SlotState& slot,
                                         WallTime now) {
  using enum SlotFault::Reason;
  const ClusterTask& task = *slot.newest;
  // The errors of an earlier spec no longer apply.
  const bool follows_failure = has_task_failed(slot.previous) && is_current_task(service, *slot.previous);
  if (slot.running) {
    const bool is_crash_loop = slot.running == &task && follows_failure &&
                               task.failures >= kCrashLoopFailures &&
                               !has_elapsed(now, task.started_at, kSlowStartAge);
    // With the failure action "continue", an update ends although an old task still serves in the slot.
    const bool is_left_outdated =
        !is_current_task(service, *slot.running) && !has_unfinished_update(service) && follows_failure;
    return is_crash_loop || is_left_outdated ? SlotFault{kFailing, slot.previous} : SlotFault{};
  }
  // A task that is not restarted after a success, such as a migration, has done its work.
  const bool must_keep_running = service.spec.task.restart.condition == RestartCondition::kAny;
  if (task.status.state == TaskState::kComplete && !must_keep_running) return {};

  if (is_current_task(service, task) && is_task_blocked(task)) return {kPending, &task};
  if (is_current_task(service, task) && has_self_terminated(task)) return {kFailing, &task};
  const bool follows_exit =
      slot.previous && has_self_terminated(*slot.previous) && is_current_task(service, *slot.previous);
  // After a single failure, the replacement is only starting.
  if (follows_exit && task.status.state < (task.failures > 1 ? TaskState::kRunning : TaskState::kStarting))
    return {kFailing, slot.previous};
  if (const Node* node = store.node(task.node_id); node && !is_node_serving(*node)) return {kNodeDown, &task};
  return now - last_task_change(task) > kSlowStartAge ? SlotFault{kSlow, &task} : SlotFault{};
}

std::vector<SlotState> judge_slots(const Store& store, const Service& service, WallTime now) {
  // By number, or for a global service by node ID.
  std::map<std::pair<uint64_t, std::string_view>, SlotState> slots;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    const std::string_view node_id = task.slot == 0 ? std::string_view(task.node_id) : std::string_view();
    add_task_to_slot(store, task, slots[{task.slot, node_id}]);
  }

  std::vector<SlotState> wanted;
  for (auto& [key, slot] : slots) {
    if (!is_slot_wanted(store, service, slot)) continue;
    slot.fault = is_job(service.spec.mode) ? find_job_slot_fault(service, slot)
                                           : find_service_slot_fault(store, service, slot, now);
    wanted.push_back(slot);
  }
  return wanted;
}

WorkloadReason workload_reason(WaitReason reason) {
  switch (reason) {
    case WaitReason::kNone:
      return WorkloadReason::kNone;
    case WaitReason::kNoNode:
      return WorkloadReason::kNoNode;
    case WaitReason::kPreviousTask:
      return WorkloadReason::kPreviousTask;
    case WaitReason::kVolume:
      return WorkloadReason::kVolume;
    case WaitReason::kDevice:
      return WorkloadReason::kDevice;
    case WaitReason::kAddress:
      return WorkloadReason::kAddress;
    default:
      return WorkloadReason::kOther;
  }
}

static bool ends_crash_loop(const ClusterTask& task) { return task.failures + 1 >= kCrashLoopFailures; }

WorkloadReason workload_reason(const SlotFault& fault) {
  if (!fault) return WorkloadReason::kNone;
  if (fault.reason == SlotFault::Reason::kNodeDown) return WorkloadReason::kNodeDown;
  const TaskStatus& status = fault.task->status;
  // A slow task may wait on its node, for a volume or a device.
  if (fault.reason != SlotFault::Reason::kFailing)
    return status.wait_reason == WaitReason::kNone ? WorkloadReason::kSlowStart
                                                   : workload_reason(status.wait_reason);
  if (status.failure_cause == FailureCause::kUnhealthy) return WorkloadReason::kUnhealthy;
  if (status.state == TaskState::kRejected || status.failure_cause == FailureCause::kStartFailed)
    return WorkloadReason::kNotStarted;
  return ends_crash_loop(*fault.task) ? WorkloadReason::kCrashLoop : WorkloadReason::kExited;
}

std::string describe_slot_fault(const SlotFault& fault) {
  const TaskStatus& status = fault.task->status;
  if (fault.reason == SlotFault::Reason::kNodeDown) return "its node is not ready";
  if (fault.reason == SlotFault::Reason::kSlow)
    return fmt::format("a task has been in the state {} for over a minute", name_of(status.state));
  const bool keeps_failing = fault.reason == SlotFault::Reason::kFailing && ends_crash_loop(*fault.task);
  return (keeps_failing ? "its tasks keep failing: " : "") +
         (status.error.empty() ? std::string("a task has exited") : status.error);
}

}  // namespace panal
