#include "swarm/orchestrator/rolling_update.h"

#include "model/status_texts.h"
#include "store/references.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/volumes/declared_options.h"

namespace panal {

// Whether the slot is in the middle of an update step, or in the delay after one.
static bool is_step_in_progress(ServiceSlots& slots, const Slot& slot) {
  const ClusterTask* task = slots.current_task(slot);
  if (!task) {
    // A stop-first step has begun if the slot had a task on a node, but no task serves any more.
    bool ran = false, is_serving = false;
    for (const auto* old : slot.tasks) {
      if (old->desired_state == TaskState::kRemove) continue;
      ran |= was_dispatched(*old);
      is_serving |= !slots.is_finished(*old) && should_run(*old) && old->serving;
    }
    return ran && !is_serving;
  }
  // The delay counts from when the step's first task became healthy or failed. That time is unset until then.
  WallTime since = task->first_started_at;
  if (since == WallTime{}) {
    if (task->verdict != Verdict::kPending) return false;  // the task was not created by an update step
    if (!is_running_healthy(*task)) return true;
    since = task->status.time;
  }
  const Duration delay = clamped_duration(slots.config.delay);
  return !slots.draft.has_elapsed(slots.service.meta.id, since, delay);
}

// A parallelism of 0 updates all slots at once.
UpdateBudget::UpdateBudget(ServiceSlots& slots)
    : limit_(slots.config.parallelism ? slots.config.parallelism : slots.desired.size()) {
  for (const Slot* slot : slots.desired) in_use_ += is_step_in_progress(slots, *slot);
}
bool UpdateBudget::try_acquire() {
  if (!has_room()) return false;
  ++in_use_;
  return true;
}

// Returns whether the new task of an update step has passed or failed, or kPending if that is still open.
// rolling_update.h gives the rules. A task that exits after it has run for longer than `monitor` passes.
static Verdict evaluate_task(ServiceSlots& slots, const ClusterTask& task) {
  const Duration monitor = clamped_duration(slots.config.monitor);
  if (!is_terminal(task.status.state)) {
    if (!is_running_healthy(task)) return Verdict::kPending;
    const WallTime since = task.started_at == WallTime{} ? task.status.time : task.started_at;
    return slots.draft.has_elapsed(slots.service.meta.id, since, monitor) ? Verdict::kPassed
                                                                          : Verdict::kPending;
  }
  // The end of a task that was stopped says nothing about its spec, so its successor is evaluated instead.
  const bool was_stopped = task.status.failure_cause == FailureCause::kStopped;
  if (!has_self_terminated(task) || (was_stopped && next_restart(slots.service.spec.task.restart, task)))
    return Verdict::kPending;
  const bool completed_normally = task.status.state == TaskState::kComplete &&
                                  slots.service.spec.task.restart.condition != RestartCondition::kAny;
  return completed_normally || ran_longer_than(task, monitor.count()) ? Verdict::kPassed : Verdict::kFailed;
}

// Counts the slots that this rollout has to update: those with only older tasks, and those whose new task
// awaits its verdict. It is the denominator of the failure ratio.
static uint64_t count_slots_to_update(const ServiceSlots& slots) {
  return static_cast<uint64_t>(std::ranges::count_if(slots.desired, [&](const Slot* slot) {
    const ClusterTask* task = slots.current_task(*slot);
    return task ? task->verdict == Verdict::kPending : !slot->tasks.empty();
  }));
}

static void set_update(ServiceSlots& slots, UpdateStatus update) {
  slots.service.update = std::move(update);
  slots.draft.put(slots.service);
}

// The new message replaces the obstacles that the previous one has named.
static void set_update_state(UpdateStatus& status, UpdateState state, std::string message) {
  status.state = state;
  status.message = std::move(message);
  status.wait = {};
  status.is_obstacle_rollback = false;
}

// Always false with the failure action "continue".
static bool exceeds_failure_ratio(const ServiceSlots& slots, const UpdateStatus& status) {
  return slots.config.failure_action != FailureAction::kContinue &&
         static_cast<double>(status.failures) >
             slots.config.max_failure_ratio * static_cast<double>(std::max<uint64_t>(status.slot_count, 1));
}

static void roll_back_volume_options(Draft& draft, const Service& service) {
  const SpecRollback rollback{&service.spec, &*service.previous};
  for (const ClusterVolume* stored : volumes_in_rollback(draft.base, rollback)) {
    const ClusterVolume* current = draft.volume(stored->meta.id);
    if (!current) continue;
    ClusterVolume volume = *current;
    restore_declared_options(draft.base, rollback, volume);
    if (volume != *current) draft.put(std::move(volume));
  }
}

// Pauses the rollout, unless it is configured to roll back and can do so. A failed rollback always pauses.
// Returns false after a rollback. Without a failed task, the cause is the obstacle in `next`.
static bool fail_rollout(ServiceSlots& slots, UpdateStatus next, const std::string& failed_task_id) {
  const std::string cause = failed_task_id.empty()
                                ? ": " + next.wait.message
                                : " due to failure or early termination of task " + failed_task_id;
  const bool is_rollback = is_rolling_back(slots.service);
  const bool wants_rollback =
      !is_rollback && slots.config.failure_action == FailureAction::kRollback && slots.service.previous;
  if (!wants_rollback || is_rollback_broken(slots.draft.base, slots.service)) {
    set_update_state(next, is_rollback ? UpdateState::kRollbackPaused : UpdateState::kPaused,
                     (is_rollback ? "rollback paused" : "update paused") + cause);
    if (wants_rollback)
      next.message +=
          "; cannot roll back: a secret, config or network that the previous version needs was removed";
    set_update(slots, std::move(next));
    return true;
  }
  roll_back_volume_options(slots.draft, slots.service);
  roll_back_service(slots.service, "update rolled back" + cause, slots.draft.now);
  slots.service.update->is_obstacle_rollback = failed_task_id.empty();
  slots.draft.put(slots.service);
  return false;
}

bool evaluate_rollout(ServiceSlots& slots) {
  if (!is_rollout_active(slots.service)) return true;
  UpdateStatus next = *slots.service.update;
  if (next.target_version == 0)
    next.target_version = slots.service.spec_version;  // an older release started the update
  if (next.slot_count == 0) next.slot_count = count_slots_to_update(slots);
  std::string failed_task_id;
  for (Slot* slot : slots.desired) {
    const ClusterTask* task = slots.current_task(*slot);
    const Verdict verdict =
        task && task->verdict == Verdict::kPending ? evaluate_task(slots, *task) : Verdict::kPending;
    if (verdict == Verdict::kPending) continue;
    if (verdict == Verdict::kFailed) {
      ++next.failures;
      failed_task_id = task->meta.id;
    }
    ClusterTask evaluated = *task;
    evaluated.verdict = verdict;
    slots.update_task(*slot, std::move(evaluated));
  }
  // Only a new failure can stop the rollout. Otherwise, the status is written if its counters have changed.
  if (failed_task_id.empty() || !exceeds_failure_ratio(slots, next)) {
    const UpdateStatus& current = *slots.service.update;
    if (next.target_version != current.target_version || next.slot_count != current.slot_count ||
        next.failures != current.failures)
      set_update(slots, std::move(next));
    return true;
  }
  return fail_rollout(slots, std::move(next), failed_task_id);
}

// ---- Blocked slots

bool tolerates_blocked_slots(const ServiceSlots& slots, uint64_t count) {
  if (!has_unfinished_update(slots.service)) return true;
  UpdateStatus status = *slots.service.update;
  status.failures += count;
  return !exceeds_failure_ratio(slots, status);
}

bool is_paused_by_obstacle(const ServiceSlots& slots) {
  // Without a target version, the status is from a release that did not store the number of failures.
  return is_rollout_paused(slots.service) && slots.service.update->target_version != 0 &&
         tolerates_blocked_slots(slots, 0);
}

bool report_blocked_slots(ServiceSlots& slots, uint64_t count, const Wait& obstacle) {
  if (!is_rollout_active(slots.service)) return true;
  UpdateStatus next = *slots.service.update;
  set_update_wait(next, count > 0 ? obstacle : Wait{});
  if (next.message != slots.service.update->message) {
    set_update(slots, std::move(next));
    return true;
  }
  // The service was last written when this obstacle appeared, or later.
  if (count == 0 || tolerates_blocked_slots(slots, count) ||
      !slots.draft.has_elapsed(slots.service.meta.id, slots.service.meta.updated,
                               clamped_duration(slots.config.monitor)))
    return true;
  return fail_rollout(slots, std::move(next), /*failed_task_id=*/"");
}

void resume_rollout(ServiceSlots& slots) {
  UpdateStatus next = *slots.service.update;
  const bool is_rollback = is_rolling_back(slots.service);
  set_update_state(next, is_rollback ? UpdateState::kRollbackStarted : UpdateState::kUpdating,
                   is_rollback ? "rollback in progress" : "update in progress");
  set_update(slots, std::move(next));
}

// ---- Completion

void complete_rollout(ServiceSlots& slots) {
  if (!is_rollout_active(slots.service)) return;
  for (const Slot* slot : slots.desired) {
    const ClusterTask* task = slots.current_task(*slot);
    if (!task || task->verdict == Verdict::kPending) return;
    const auto is_outdated = [&](const ClusterTask* old) {
      return !slots.is_current(*old) && should_run(*old) && !slots.is_finished(*old);
    };
    // Wait for the old task of a start-first step to stop. If the new task has failed, the old one keeps
    // serving until a new one runs, and does not hold up the rollout.
    if (task->verdict == Verdict::kPassed && is_running_healthy(*task) &&
        std::ranges::any_of(slot->tasks, is_outdated))
      return;
  }
  UpdateStatus status = *slots.service.update;
  const bool is_rollback = is_rolling_back(slots.service);
  // An obstacle leaves no failed task that could show the cause of the rollback, so the message keeps it.
  const std::string cause = status.is_obstacle_rollback ? "; " + status.message : "";
  set_update_state(status, is_rollback ? UpdateState::kRollbackCompleted : UpdateState::kCompleted,
                   is_rollback ? "rollback completed" + cause : "update completed");
  status.completed = slots.draft.now;
  set_update(slots, std::move(status));
}

}  // namespace panal
