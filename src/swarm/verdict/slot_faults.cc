#include "swarm/verdict/slot_faults.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "model/node_facts.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

// How long a slot may be without a running task, and without an error that explains it.
static constexpr Duration kSlowStartAge = 1min;
// The node fails a task whose health check gives up, so this only catches a start that hangs. It is generous,
// because a manager does not see the settings of an image's health check.
static constexpr Duration kHealthCheckAllowance = 20min;
// With such a restart delay, a service whose tasks complete is meant to run periodically.
static constexpr Duration kPeriodicRestartDelay = 1min;
// A command that returns sooner and is restarted is in a crash loop, whatever its exit code.
static constexpr Duration kShortestUsefulRun = 10s;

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

bool may_await_health_check(const ClusterTask& task, WallTime now) {
  if (task.status.state != TaskState::kStarting || !should_run(task)) return false;
  const HealthConfig check = task.spec.container.health.value_or(HealthConfig{});
  if (!check.test.empty() && check.test.front() == "NONE") return false;
  // The sum of a user's durations could overflow an integer.
  using Span = std::chrono::duration<double, std::nano>;
  const Span probe = Span(Duration(check.interval)) + Span(Duration(check.timeout));
  const Span planned = Span(Duration(check.start_period)) + probe * std::max(check.retries, 3);
  return now - last_task_change(task) < planned + kHealthCheckAllowance;
}

static void add_task_to_slot(const Store& store, const ClusterTask& task, SlotState& slot) {
  const ClusterTask* unplaced = &task;
  for (const ClusterTask** place : {&slot.newest, &slot.previous, &slot.earlier[0], &slot.earlier[1]})
    if (unplaced && (!*place || (*place)->meta.create_index < unplaced->meta.create_index))
      std::swap(*place, unplaced);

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

// Returns the task of the current spec whose exit has caused the slot's newest task, or null. With a history
// limit below 2, that task is gone, and the newest one stands for it.
static const ClusterTask* find_preceding_exit(const Service& service, const SlotState& slot) {
  if (slot.previous && has_self_terminated(*slot.previous))
    return is_current_task(service, *slot.previous) ? slot.previous : nullptr;
  const ClusterTask& task = *slot.newest;
  const bool is_restart = task.failures > 0 || (task.attempt > 0 && !slot.previous);
  return is_restart && is_current_task(service, task) ? &task : nullptr;
}

// Like find_preceding_exit(), but returns null after a completion.
static const ClusterTask* find_preceding_failure(const Service& service, const SlotState& slot) {
  const ClusterTask* exited = find_preceding_exit(service, slot);
  const bool has_failed = exited == slot.newest ? exited->failures > 0 : has_task_failed(exited);
  return has_failed ? exited : nullptr;
}

static bool has_done_useful_run(const ClusterTask& task) {
  return task.status.state == TaskState::kComplete && ran_longer_than(task, kShortestUsefulRun.count());
}

// Returns how long a task must run to end a crash loop. A minute proves nothing if each of the last runs has
// lasted as long. One such run is no evidence, because a reboot of its node also fails a task.
static Duration slot_recovery_time(const SlotState& slot) {
  for (const ClusterTask* task : {slot.previous, slot.earlier[0], slot.earlier[1]})
    if (task && !(has_task_failed(task) && ran_longer_than(*task, kLastingRunTime.count())))
      return kLastingRunTime;
  return slot.previous ? kStableRun : kLastingRunTime;
}

static bool may_continue_crash_loop(const SlotState& slot, WallTime now) {
  const ClusterTask& task = *slot.newest;
  return task.failures >= kCrashLoopFailures &&
         (task.status.state < TaskState::kRunning ||
          !has_elapsed(now, task.started_at, slot_recovery_time(slot)));
}

static SlotFault find_job_slot_fault(const Service& job, const SlotState& slot, WallTime now) {
  using enum SlotFault::Reason;
  const ClusterTask& task = *slot.newest;
  if (is_task_blocked(task)) return {kPending, &task};
  if (has_task_failed(&task)) return {kFailing, &task};
  // A scheduled job stays failed until a run completes, so that its fault does not end with each new start.
  const bool is_scheduled = has_schedule(job.spec);
  if (is_scheduled && has_task_failed(slot.previous)) return {kFailing, slot.previous};

  const ClusterTask* failed = find_preceding_failure(job, slot);
  const bool is_retrying = slot.running || may_await_health_check(task, now);
  if (!failed || (is_retrying && !is_scheduled && !may_continue_crash_loop(slot, now))) return {};
  return {kFailing, failed};
}

static bool is_slot_resting(const Service& service, const SlotState& slot, WallTime now) {
  const ClusterTask& task = *slot.newest;
  if (slot.running || clamped_duration(service.spec.task.restart.delay) < kPeriodicRestartDelay) return false;
  if (task.status.state == TaskState::kComplete) return true;
  return now < task.not_before && find_preceding_exit(service, slot) &&
         !find_preceding_failure(service, slot);
}

static SlotFault find_service_slot_fault(const Store& store, const Service& service, const SlotState& slot,
                                         WallTime now) {
  using enum SlotFault::Reason;
  const ClusterTask& task = *slot.newest;
  const ClusterTask* failed = find_preceding_failure(service, slot);
  if (slot.running) {
    const bool is_crash_loop = slot.running == &task && may_continue_crash_loop(slot, now);
    // With the failure action "continue", an update ends although an old task still serves in the slot.
    const bool is_left_outdated = !is_current_task(service, *slot.running) && !has_unfinished_update(service);
    return failed && (is_crash_loop || is_left_outdated) ? SlotFault{kFailing, failed} : SlotFault{};
  }
  // A task that is not restarted after a success, such as a migration, has done its work.
  const bool must_keep_running = service.spec.task.restart.condition == RestartCondition::kAny;
  if (slot.is_resting || (task.status.state == TaskState::kComplete && !must_keep_running)) return {};

  if (is_current_task(service, task) && is_task_blocked(task)) return {kPending, &task};
  const bool awaits_next_run = has_done_useful_run(task) && next_restart(service.spec.task.restart, task);
  if (is_current_task(service, task) && has_self_terminated(task) && !awaits_next_run)
    return {kFailing, &task};
  const bool is_periodic = clamped_duration(service.spec.task.restart.delay) >= kPeriodicRestartDelay;
  const ClusterTask* exited = is_periodic ? failed : find_preceding_exit(service, slot);
  // After a single failure, the replacement is only starting.
  if (exited && !has_done_useful_run(*exited) &&
      task.status.state < (task.failures > 1 ? TaskState::kRunning : TaskState::kStarting))
    return {kFailing, exited};
  if (const Node* node = store.node(task.node_id); node && !is_node_serving(*node)) return {kNodeDown, &task};
  const bool is_slow = now - std::max(last_task_change(task), task.not_before) > kSlowStartAge;
  return is_slow && !may_await_health_check(task, now) ? SlotFault{kSlow, &task} : SlotFault{};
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
    slot.is_resting = !is_job(service.spec.mode) && is_slot_resting(service, slot, now);
    slot.fault = is_job(service.spec.mode) ? find_job_slot_fault(service, slot, now)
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

static bool ends_crash_loop(const ClusterTask& task) {
  return task.failures + (has_self_terminated(task) ? 1 : 0) >= kCrashLoopFailures;
}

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
  std::string cause = status.error.empty() ? "a task has exited" : status.error;
  if (fault.reason == SlotFault::Reason::kFailing && !has_self_terminated(*fault.task))
    cause = "a task has ended, and the task history limit is too low to keep its status";
  return (keeps_failing ? "its tasks keep failing: " : "") + cause;
}

}  // namespace panal
