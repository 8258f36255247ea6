#include "swarm/orchestrator/slot_reconciler.h"

#include <algorithm>

#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

namespace {

// No node took it.
bool is_unschedulable(const ClusterTask& task) { return !was_dispatched(task) && !task.status.error.empty(); }

/// The wanted tasks of a slot that are alive.
struct LiveTasks {
  const ClusterTask* current = nullptr;  // of the current version, on a node that may run it
  TaskList outdated, misplaced;          // misplaced: their node is drained or no longer fits, whatever else
};

// Who has taken another one's place for good, of whatever version: others wait until no task moves.
void finish_moves(ServiceSlots& slots, Slot& slot) {
  for (const auto* task : TaskList(slot.tasks)) {
    if (task->replaces.empty() || !should_run(*task)) continue;
    if (const ClusterTask* old = slots.draft.task(task->replaces); old && !slots.is_finished(*old)) continue;
    ClusterTask moved = *task;
    moved.replaces.clear();
    slots.update_task(slot, std::move(moved));
  }
}

LiveTasks classify_tasks(ServiceSlots& slots, Slot& slot) {
  finish_moves(slots, slot);
  LiveTasks live;
  for (const auto* task : TaskList(slot.tasks)) {
    if (!should_run(*task)) continue;
    if (slots.is_finished(*task)) {
      slots.stop_task(slot, *task);
    } else if (!slots.can_stay(*task)) {
      live.misplaced.push_back(task);
    } else if (!slots.is_current(*task)) {
      if (task->status.state < TaskState::kAssigned)
        slots.stop_task(slot, *task);  // overtaken before it began
      else
        live.outdated.push_back(task);
    } else if (live.current && task->replaces == live.current->meta.id) {
      if (is_running_healthy(*task)) {
        slots.stop_task(slot, *live.current);
        live.current = task;
      } else if (is_unschedulable(*task)) {
        slots.stop_task(slot, *task);
      }
    } else if (!live.current || (is_running_healthy(*task) && !is_running_healthy(*live.current))) {
      if (live.current) slots.stop_task(slot, *live.current);
      live.current = task;
    } else {
      slots.stop_task(slot, *task);
    }
  }
  return live;
}

void stop_all_tasks(ServiceSlots& slots, Slot& slot, const TaskList& tasks,
                    const ClusterTask* except = nullptr) {
  for (const auto* task : tasks)
    if (task != except) slots.stop_task(slot, *task);
}

// An update that was overtaken may have left two: the newest that runs.
const ClusterTask* pick_survivor(const TaskList& tasks) {
  const ClusterTask* best = nullptr;
  for (const auto* task : tasks)
    if (!best || is_running_healthy(*task) || !is_running_healthy(*best)) best = task;
  return best;
}

// By the order of their last writes, which no clock changes. What ends in this very plan ends last.
bool outlived(const ServiceSlots& slots, const ClusterTask& task, const ClusterTask& other) {
  const ClusterTask* stored = slots.draft.base.task(other.meta.id);
  return stored && is_terminal(stored->status.state) && task.meta.version > stored->meta.version;
}

// The slot's first task of the current version. In a turn it is to be judged; where nothing ran before, or
// while the rollout is paused, it is a task like any other.
std::optional<ClusterTask> first_task_of_version(const ServiceSlots& slots, const Slot& slot) {
  const ClusterTask* predecessor = nullptr;
  bool has_healthy_task = false;  // though a version between found no node
  for (const auto* task : slot.tasks) {
    // The other one served on.
    const bool is_abandoned =
        is_unschedulable(*task) &&
        (!task->replaces.empty() || (predecessor && outlived(slots, *predecessor, *task)));
    if (task->desired_state == TaskState::kRemove || is_abandoned) continue;
    predecessor = task;
    has_healthy_task |= should_run(*task) && is_running_healthy(*task);
  }
  const bool ran = has_healthy_task || (predecessor && !is_unschedulable(*predecessor));
  ClusterTask next;
  next.not_before = slots.draft.now;
  next.verdict = ran && !is_rollout_paused(slots.service) && !is_job(slots.service.spec.mode)
                     ? Verdict::kPending
                     : Verdict::kPassed;
  if (!is_rollout_paused(slots.service) || !predecessor || !has_self_terminated(*predecessor)) return next;
  const TaskRestartPolicy& policy = slots.service.spec.task.restart;
  if (!next_restart(policy, *predecessor)) return std::nullopt;
  next.not_before =
      predecessor->status.time + clamped_duration(policy.delay);  // a new version inherits no backoff
  return next;
}

std::optional<ClusterTask> next_task_of_version(const ServiceSlots& slots, const Slot& slot,
                                                const ClusterTask& last) {
  ClusterTask next;
  next.verdict = last.verdict;
  next.first_started_at = last.first_started_at;
  next.not_before = slots.draft.now;
  next.restarts = last.restarts;
  if (!has_self_terminated(last)) return next;  // stopped, or lost with its node
  auto restart = next_restart(slots.service.spec.task.restart, last);
  if (!restart) return std::nullopt;
  next.not_before = restart->not_before;
  for (const auto* task : slot.tasks)  // an older version's task may have served on, and ended since
    if (has_self_terminated(*task))
      next.not_before = std::max(next.not_before,
                                 task->status.time + clamped_duration(slots.service.spec.task.restart.delay));
  next.attempt = restart->attempt;
  next.failures = restart->failures;
  next.restarts = std::move(restart->restarts);
  return next;
}

}  // namespace

bool create_next_task(ServiceSlots& slots, Slot& slot) {
  const ClusterTask* last = slots.current_task(slot);
  auto next = last ? next_task_of_version(slots, slot, *last) : first_task_of_version(slots, slot);
  if (next) slots.create_task(slot, std::move(*next));
  return next.has_value();
}

namespace {

// Nothing that is wanted hinders it; what is on its way out comes to its end first.
void fill_empty_slot(ServiceSlots& slots, Slot& slot) {
  const auto is_stopping = [&](const ClusterTask* task) {
    return !slots.is_finished(*task) && !should_run(*task);
  };
  if (std::ranges::any_of(slot.tasks, is_stopping) ||
      (slots.is_singleton_service() && slots.has_any_live_task()))
    return;
  create_next_task(slots, slot);
}

// The good task is there. What stood before it serves until it runs.
void retire_predecessors(ServiceSlots& slots, Slot& slot, const LiveTasks& live) {
  const ClusterTask& current = *slots.keep_serving(slot, live.current);
  const ClusterTask* survivor = nullptr;
  const bool has_no_node = current.status.state <= TaskState::kPending && !current.status.error.empty();
  if (!is_running_healthy(current) && !slots.is_singleton_service()) {
    // It may wait for the place of the old one.
    if (!has_no_node || slots.config.order == "start-first") survivor = pick_survivor(live.outdated);
    if (survivor && !is_running_healthy(*survivor)) survivor = nullptr;
    if (survivor && has_no_node && is_blocked_by_ports_of(slots.draft, current, *survivor))
      survivor = nullptr;
    if (survivor) slots.keep_serving(slot, survivor);
    if (!has_no_node) {  // a drained node ends with none, come what may
      stop_all_tasks(slots, slot, live.outdated, survivor);
      return;
    }
  }
  stop_all_tasks(slots, slot, live.outdated, survivor);
  stop_all_tasks(slots, slot, live.misplaced);
}

void update_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot, const LiveTasks& live) {
  TaskList serving;
  std::ranges::copy_if(live.outdated, std::back_inserter(serving), &ClusterTask::serving);
  const ClusterTask* survivor = pick_survivor(serving);
  stop_all_tasks(slots, slot, live.outdated, survivor);
  stop_all_tasks(slots, slot, live.misplaced);
  if (!survivor || is_rollout_paused(slots.service)) return;
  if (slots.current_task(slot))  // it had its turn, and the new task failed
    fill_empty_slot(slots, slot);
  else if (!budget.try_acquire())
    return;
  else if (slots.config.order == "start-first")
    create_next_task(slots, slot);
  else if (!slots.waits_for_prefetch(*survivor))
    slots.stop_task(slot, *survivor);
}

// Off a node that is drained or no longer fits: the new task first, so that the slot keeps serving.
void relocate_slot(ServiceSlots& slots, Slot& slot, const TaskList& misplaced) {
  const auto has_started = [](const ClusterTask* task) { return task->status.state >= TaskState::kStarting; };
  if (std::ranges::any_of(misplaced,
                          [&](const ClusterTask* task) { return slots.waits_for_prefetch(*task); }))
    return;
  const bool overlap = !slots.is_singleton_service() && std::ranges::any_of(misplaced, has_started);
  if (!overlap) stop_all_tasks(slots, slot, misplaced);
  if (!slots.is_singleton_service() && !create_next_task(slots, slot)) stop_all_tasks(slots, slot, misplaced);
}

}  // namespace

void reconcile_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot) {
  const LiveTasks live = classify_tasks(slots, slot);
  if (live.current)
    retire_predecessors(slots, slot, live);
  else if (!live.outdated.empty())
    update_slot(slots, budget, slot, live);
  else if (!live.misplaced.empty())
    relocate_slot(slots, slot, live.misplaced);
  else
    fill_empty_slot(slots, slot);
}

}  // namespace panal
