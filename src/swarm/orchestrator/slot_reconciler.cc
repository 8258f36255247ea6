#include "swarm/orchestrator/slot_reconciler.h"

#include <algorithm>

#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/volumes/task_rules.h"

namespace panal {

namespace {

// Whether the scheduler or the allocator has tried to place the task, and failed.
bool is_unschedulable(const ClusterTask& task) { return !was_dispatched(task) && !task.status.error.empty(); }

// The tasks of a slot that are alive and should run.
struct LiveTasks {
  const ClusterTask* current = nullptr;  // has the current version, and may stay on its node
  // A task is outdated if it has an older version. It is misplaced, whatever its version, if its node is
  // drained or no longer satisfies the constraints.
  TaskList outdated, misplaced;
};

// Finishes the slot's rebalance moves: clears `replaces` once the replaced task has ended. This applies to
// tasks of any version, because no other rebalance starts while any task has the field set.
void finish_moves(ServiceSlots& slots, Slot& slot) {
  for (const auto* task : TaskList(slot.tasks)) {
    if (task->replaces.empty() || !should_run(*task)) continue;
    if (const ClusterTask* old = slots.draft.task(task->replaces); old && !slots.is_finished(*old)) continue;
    ClusterTask moved = *task;
    moved.replaces.clear();
    slots.update_task(slot, std::move(moved));
  }
}

// Classifies the slot's tasks, and stops those that are finished or redundant. At most one task ends up as
// `current`. During a rebalance, the old task stays current until its replacement is healthy. Otherwise, a
// healthy task wins over one that is not, and an older one over a newer one.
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
        slots.stop_task(slot, *task);  // superseded before it was assigned
      else
        live.outdated.push_back(task);
    } else if (live.current && task->replaces == live.current->meta.id) {
      // This task is the replacement in a rebalance. Both tasks run until it is healthy or finds no node.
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

void stop_listed_tasks(ServiceSlots& slots, Slot& slot, const TaskList& tasks,
                       const ClusterTask* except = nullptr) {
  for (const auto* task : tasks)
    if (task != except) slots.stop_task(slot, *task);
}

// Returns the newest healthy task, or else the newest task. A superseded start-first update may have left
// more than one.
const ClusterTask* pick_survivor(const TaskList& tasks) {
  const ClusterTask* best = nullptr;
  for (const auto* task : tasks)
    if (!best || is_running_healthy(*task) || !is_running_healthy(*best)) best = task;
  return best;
}

// Whether `task` was written after `other` ended. This compares Raft indices, which are independent of any
// clock. A task that ends in this very pass has not been outlived.
bool outlived(const ServiceSlots& slots, const ClusterTask& task, const ClusterTask& other) {
  const ClusterTask* stored = slots.draft.base.task(other.meta.id);
  return stored && is_terminal(stored->status.state) && task.meta.version > stored->meta.version;
}

// Prepares the slot's first task of the current version. If it replaces a task that ran, the update must
// monitor it, so its verdict starts as pending. In a new slot, in a job, or while the rollout is paused, it
// starts as passed. Returns nullopt if the restart policy forbids a new task.
std::optional<ClusterTask> first_task_of_version(const ServiceSlots& slots, const Slot& slot) {
  TaskList predecessors;
  bool has_healthy_task = false;  // even if a version in between was unschedulable
  for (const auto* task : slot.tasks) {
    // An unschedulable task does not count as the predecessor if the task that it was to replace kept
    // running. That task may be several versions older.
    const auto kept_running = [&](const ClusterTask* older) { return outlived(slots, *older, *task); };
    const bool is_abandoned = is_unschedulable(*task) &&
                              (!task->replaces.empty() || std::ranges::any_of(predecessors, kept_running));
    if (task->desired_state == TaskState::kRemove || is_abandoned) continue;
    predecessors.push_back(task);
    has_healthy_task |= should_run(*task) && is_running_healthy(*task);
  }
  const ClusterTask* predecessor = predecessors.empty() ? nullptr : predecessors.back();
  const bool ran = has_healthy_task || (predecessor && !is_unschedulable(*predecessor));
  ClusterTask next;
  next.not_before = slots.draft.now;
  next.verdict = ran && !is_rollout_paused(slots.service) && !is_job(slots.service.spec.mode)
                     ? Verdict::kPending
                     : Verdict::kPassed;
  if (!is_rollout_paused(slots.service) || !predecessor || !has_self_terminated(*predecessor)) return next;
  // While the rollout is paused, replacing a task that has exited is a restart, so the restart policy
  // decides.
  const TaskRestartPolicy& policy = slots.service.spec.task.restart;
  if (!next_restart(policy, *predecessor)) return std::nullopt;
  next.not_before =
      predecessor->status.time + clamped_duration(policy.delay);  // a new version inherits no backoff
  return next;
}

// Adds the node of the failed task to those of its series. The task history is too short to show them.
std::vector<std::string> with_failed_node(const ClusterTask& failed, uint64_t failures) {
  constexpr size_t kMaxFailedNodes = 32;
  if (failures == 0 || failed.slot == 0) return {};
  std::vector<std::string> nodes = {failed.node_id};
  if (failures == 1) return nodes;
  for (const std::string& id : failed.failed_nodes)
    if (id != failed.node_id && nodes.size() < kMaxFailedNodes) nodes.push_back(id);
  return nodes;
}

// Prepares the successor of `last`, which has the current version. It inherits the verdict and the update
// step. Returns nullopt if the restart policy gives up.
std::optional<ClusterTask> next_task_of_version(const ServiceSlots& slots, const Slot& slot,
                                                const ClusterTask& last) {
  ClusterTask next;
  next.verdict = last.verdict;
  next.first_started_at = last.first_started_at;
  next.not_before = slots.draft.now;
  next.restarts = last.restarts;
  if (!has_self_terminated(last)) return next;  // it was stopped, or lost with its node
  auto restart = next_restart(slots.service.spec.task.restart, last);
  if (!restart) return std::nullopt;
  next.not_before = restart->not_before;
  for (const auto* task : slot.tasks)  // an older task may have kept serving, and ended since
    if (has_self_terminated(*task))
      next.not_before = std::max(next.not_before,
                                 task->status.time + clamped_duration(slots.service.spec.task.restart.delay));
  next.attempt = restart->attempt;
  next.failures = restart->failures;
  next.failed_nodes = with_failed_node(last, next.failures);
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

// The slot has no live task that should run. Creates one as soon as the tasks that are stopping have ended; a
// singleton waits for those of all slots.
void fill_empty_slot(ServiceSlots& slots, Slot& slot) {
  const auto is_stopping = [&](const ClusterTask* task) {
    return !slots.is_finished(*task) && !should_run(*task);
  };
  if (std::ranges::any_of(slot.tasks, is_stopping) ||
      (is_singleton(slots.service) && slots.has_any_live_task()))
    return;
  create_next_task(slots, slot);
}

// The slot has a current task, so all others must go. One healthy outdated task keeps serving until the
// current task is healthy, unless it holds resources that the current task needs.
void retire_predecessors(ServiceSlots& slots, Slot& slot, const LiveTasks& live,
                         std::vector<Replacement>& replacements) {
  const ClusterTask& current = *slots.keep_serving(slot, live.current);
  const ClusterTask* survivor = nullptr;
  const bool is_unschedulable =
      current.status.state <= TaskState::kPending && current.status.wait_reason != WaitReason::kNone;
  // An old task can stay only while the current one is not healthy, and in a singleton only while it has no
  // node.
  if (!is_running_healthy(current) && (is_unschedulable || !is_singleton(slots.service))) {
    survivor = pick_survivor(live.outdated);
    if (survivor && !is_running_healthy(*survivor)) survivor = nullptr;
    if (survivor && is_unschedulable) {
      // With stop-first, an unschedulable task may be waiting for the old task's resources. With start-first,
      // the old task yields only its host ports and devices.
      const bool gives_way =
          slots.config.order != UpdateOrder::kStartFirst || is_blocked_by(slots.draft, current, *survivor);
      if (gives_way && !survivor->serving)
        survivor = nullptr;  // it has begun to stop
      else
        replacements.push_back({gives_way ? Replacement::Kind::kGiveWay : Replacement::Kind::kStartFirst,
                                &slot, survivor->meta.id});
    }
    if (survivor) slots.keep_serving(slot, survivor);
    // Misplaced tasks keep serving while the new task starts. If it finds no node, they must leave anyway.
    if (!is_unschedulable) {
      stop_listed_tasks(slots, slot, live.outdated, survivor);
      return;
    }
  }
  stop_listed_tasks(slots, slot, live.outdated, survivor);
  stop_listed_tasks(slots, slot, live.misplaced);
}

// The slot has outdated tasks, but no live current one. Keeps the best one that still serves, stops the
// others and any misplaced tasks, and starts an update step if the rollout allows it.
void update_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot, const LiveTasks& live,
                 std::vector<Replacement>& replacements) {
  TaskList serving;
  std::ranges::copy_if(live.outdated, std::back_inserter(serving), &ClusterTask::serving);
  const ClusterTask* survivor = pick_survivor(serving);
  stop_listed_tasks(slots, slot, live.outdated, survivor);
  stop_listed_tasks(slots, slot, live.misplaced);
  const bool is_paused = is_rollout_paused(slots.service);
  if (!survivor || (is_paused && !is_paused_by_obstacle(slots))) return;
  // The task keeps serving while its volumes are copied to the node of its successor.
  if (volume_demand(slots.draft, *survivor) == VolumeDemand::kStay) return;
  // With stop-first, a step stops the old task, if the gate allows it. With start-first, it creates the new
  // one.
  const bool has_taken_step = slots.current_task(slot) != nullptr;  // but its new task has failed
  if (!has_taken_step && slots.config.order != UpdateOrder::kStartFirst)
    replacements.push_back({Replacement::Kind::kStopFirst, &slot, survivor->meta.id});
  else if (is_paused)
    return;
  else if (has_taken_step)
    fill_empty_slot(slots, slot);
  else if (budget.try_acquire())
    create_next_task(slots, slot);
}

// Whether an update has made the task's volumes move to a node that cannot get the new image.
bool lacks_image_for_move(ServiceSlots& slots, const ClusterTask& task) {
  const Node* node = slots.draft.node(task.node_id);
  const bool is_by_update = !task.volumes.empty() && !is_fenced(slots.draft, task) &&
                            !slots.is_current(task) && node &&
                            node->spec.availability != Availability::kDrain;
  return is_by_update && task.serving && is_running_healthy(task) && slots.draft.node(task.next_node) &&
         slots.needs_prefetch(task) && !slots.poll_prefetch(task);
}

// Moves the slot off a node that is drained or no longer qualifies. The new task starts first, so that the
// slot keeps serving, except for a singleton.
void relocate_slot(ServiceSlots& slots, Slot& slot, const TaskList& misplaced,
                   std::vector<Replacement>& replacements) {
  if (misplaced.size() == 1 && lacks_image_for_move(slots, *misplaced.front()))
    return replacements.push_back({Replacement::Kind::kStopFirst, &slot, misplaced.front()->meta.id});
  const auto has_started = [](const ClusterTask* task) { return task->status.state >= TaskState::kStarting; };
  // A singleton keeps running until the node of its successor has pulled the image.
  if (std::ranges::any_of(misplaced,
                          [&](const ClusterTask* task) { return slots.waits_for_prefetch(*task); }))
    return;
  const bool overlap = !is_singleton(slots.service) && std::ranges::any_of(misplaced, has_started);
  if (!overlap) stop_listed_tasks(slots, slot, misplaced);
  // A singleton's next task is created in a later pass, after the old one has ended. If the restart policy
  // allows no new task, the misplaced ones stop without a replacement.
  if (!is_singleton(slots.service) && !create_next_task(slots, slot))
    stop_listed_tasks(slots, slot, misplaced);
}

}  // namespace

void reconcile_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot,
                    std::vector<Replacement>& replacements) {
  const LiveTasks live = classify_tasks(slots, slot);
  if (live.current)
    retire_predecessors(slots, slot, live, replacements);
  else if (!live.outdated.empty())
    update_slot(slots, budget, slot, live, replacements);
  else if (!live.misplaced.empty())
    relocate_slot(slots, slot, live.misplaced, replacements);
  else
    fill_empty_slot(slots, slot);
}

}  // namespace panal
