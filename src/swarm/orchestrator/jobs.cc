#include "swarm/orchestrator/jobs.h"

#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/slot_reconciler.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

static bool has_completed(const ClusterTask* task) {
  return task && task->status.state == TaskState::kComplete;
}

// Stops the unfinished tasks of the job's earlier iterations. Finished ones stay as history, unless their
// node has left the swarm.
static void stop_previous_iterations(ServiceSlots& slots, Slot& slot) {
  for (const auto* task : TaskList(slot.tasks)) {
    if (slots.is_current(*task)) continue;
    if (!is_terminal(task->status.state))
      slots.stop_task(slot, *task, TaskState::kRemove);
    else if (!slots.draft.node(task->node_id))
      slots.delete_task(slot, *task);
  }
}

// Stops the tasks that have failed or cannot stay on their node. Returns whether the slot still has a live
// task, including one that is stopping.
static bool stop_unusable_tasks(ServiceSlots& slots, Slot& slot) {
  for (const auto* task : TaskList(slot.tasks))
    if (should_run(*task) && !has_completed(task) && (slots.is_finished(*task) || !slots.can_stay(*task)))
      slots.stop_task(slot, *task);
  return slots.has_live_task(slot);
}

// Starts tasks in the slots that have not completed, up to `max_concurrent`. Each completion has a slot of
// its own. `active` is the number of slots that have a live task.
static void reconcile_replicated_job(ServiceSlots& slots, uint64_t active) {
  const ServiceSpec& spec = slots.service.spec;
  for (uint64_t number = 1; number <= spec.total_completions && active < spec.max_concurrent; ++number) {
    Slot& slot = slots.slot_by_number(number);
    if (has_completed(slots.current_task(slot)) || slots.has_live_task(slot)) continue;
    active += create_next_task(slots, slot);
  }
}

// Starts a task on each eligible node that has neither completed this iteration nor has a live task.
static void reconcile_global_job(ServiceSlots& slots) {
  for (const auto& [id, node] : slots.draft.base.nodes) {
    if (!is_schedulable(node) || !satisfies_placement(slots.service.spec.task, node)) continue;
    Slot& slot = slots.slot_by_node(id);
    if (!has_completed(slots.current_task(slot)) && !slots.has_live_task(slot)) create_next_task(slots, slot);
  }
}

void reconcile_job(ServiceSlots& slots) {
  uint64_t active = 0;
  for (auto& [key, slot] : slots.all) {
    stop_previous_iterations(slots, slot);
    active += stop_unusable_tasks(slots, slot);
  }
  // A job has no run before its first scheduled or forced one, and none after a rollback of its stack.
  if (slots.service.last_run == WallTime{}) return;
  if (slots.service.spec.mode == ServiceMode::kGlobalJob)
    reconcile_global_job(slots);
  else
    reconcile_replicated_job(slots, active);
  prune_history(slots);
}

JobProgress job_progress(const Store& store, const Service& job) {
  JobProgress progress;
  for (const auto& id : store.indexes.tasks_by_service(job.meta.id)) {
    const ClusterTask& task = *store.task(id);
    // Each iteration has its own spec version.
    if (task.spec_version != job.spec_version) continue;
    const Node* node = store.node(task.node_id);
    const bool is_desired = should_run(task) && !is_terminal(task.status.state);
    progress.completed += has_completed(&task);
    progress.running +=
        is_desired && task.status.state == TaskState::kRunning && node && node->state == NodeState::kReady;
    progress.desired += is_desired;
  }
  // A replicated job reports its concurrency as the desired count, however many tasks exist.
  if (job.spec.mode == ServiceMode::kReplicatedJob) progress.desired = job.spec.max_concurrent;
  return progress;
}

}  // namespace panal
