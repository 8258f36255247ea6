#include "swarm/orchestrator/history.h"

#include "swarm/spec/restart_policy.h"

namespace panal {

// Deletes the tasks of a slot that was scaled away once all have ended, so that their containers release
// their volumes. Tasks that exited by themselves stay: users scale a crashing service to zero before they
// read its logs.
static void clear_removed_slot(ServiceSlots& slots, Slot& slot) {
  const auto has_ended = [](const ClusterTask* task) { return is_terminal(task->status.state); };
  if (slot.tasks.empty() || slot.tasks.back()->desired_state != TaskState::kRemove) return;
  if (!std::ranges::all_of(slot.tasks, has_ended)) return;
  for (const auto* task : TaskList(slot.tasks))
    if (!has_self_terminated(*task)) slots.delete_task(slot, *task);
  // A slot counts as free if its last task has the desired state "remove". That task may just have been
  // deleted, so the new last one gets this state.
  if (!slot.tasks.empty()) slots.remove_slot(slot);
}

// Returns the task whose failure began the slot's current series of failures, or null. A series begins after
// a new spec, a completion or a stable run. ClusterTask::failures cannot show it, as it also restarts from
// zero when a task is stopped or lost with its node.
static const ClusterTask* first_failure_of_series(const ServiceSlots& slots, const Slot& slot) {
  const ClusterTask* first = nullptr;
  for (auto it = slot.tasks.rbegin(); it != slot.tasks.rend(); ++it) {
    const ClusterTask& task = **it;
    if (!slots.is_current(task) || task.status.state == TaskState::kComplete) break;
    if (has_self_terminated(task)) first = &task;
    if (ran_longer_than(task, kStableRun.count())) break;
  }
  return first;
}

// A slot always keeps its latest task, because the restart policy and the rollout depend on it.
void prune_history(ServiceSlots& slots) {
  if (slots.service.spec.mode == ServiceMode::kReplicated)
    for (auto& [key, slot] : slots.all) clear_removed_slot(slots, slot);
  const int64_t limit = slots.draft.base.cluster.task_history;
  // A negative limit keeps all tasks.
  if (limit < 0) return;
  for (auto& [key, slot] : slots.all) {
    const ClusterTask* newest = slots.current_task(slot);
    TaskList history;
    for (const auto* task : slot.tasks) {
      // The completed tasks of a job's earlier iterations still have the desired state "running".
      const bool is_history = !should_run(*task) || (task->belongs_to_job && !slots.is_current(*task));
      if (slots.is_finished(*task) && is_history && task != newest && task != slot.tasks.back())
        history.push_back(task);
    }
    // The limit counts all tasks of the slot, including those that cannot be deleted. The oldest go first.
    const size_t retained = slot.tasks.size() - history.size(), history_limit = static_cast<size_t>(limit);
    size_t kept_history = history_limit > retained ? history_limit - retained : 0;
    // The first failure often causes the later ones, so it stays. It never displaces the latest one, from
    // which an atomic deployment reads the length of the series.
    if (kept_history >= 2) kept_history -= std::erase(history, first_failure_of_series(slots, slot));
    for (size_t i = 0; i + kept_history < history.size(); ++i) slots.delete_task(slot, *history[i]);
  }
}

// An orphan here is a task without a service: one of a removed service, or a standalone container's network
// attachment. `node` is null if the task has none or it was removed.
static bool can_delete_orphan(Draft& draft, const ClusterTask& task, const Node* node) {
  // A task of a removed service can go once no node may be running it.
  if (!is_attachment(task))
    return is_terminal(task.status.state) || task.status.state < TaskState::kAssigned ||
           task.node_id.empty() || !node;
  // An attachment lasts until its node reports that the container is gone, or until the node is removed.
  if (!node) return true;
  if (!is_terminal(task.status.state)) return false;
  // A rejected attachment stays for a while, so that the AttachmentServer can respond with its error.
  const Duration retention = task.status.state == TaskState::kRejected ? 30s : 0s;
  return draft.has_elapsed(task.meta.id, task.status.time, retention);
}

void remove_orphans(Draft& draft, const AgentProgress& agents) {
  std::vector<std::string> ids;
  draft.for_each_task([&](const ClusterTask& task) {
    if (!draft.service(task.service_id)) ids.push_back(task.meta.id);
  });
  for (const auto& id : ids) {
    ClusterTask task = *draft.task(id);
    // The changes of one pass are limited. If the draft is full, the next pass handles this task.
    if (!draft.has_room_for(subject_of(task))) continue;
    const Node* node = draft.node(task.node_id);
    if (can_delete_orphan(draft, task, node)) {
      draft.erase_task(id);
      continue;
    }
    // An attachment ends only with its container, and a task that is marked for removal is already stopping.
    if (is_attachment(task) || task.desired_state == TaskState::kRemove) continue;
    const bool is_reachable = task.status.state == TaskState::kRunning && node->state == NodeState::kReady;
    // Withdraw the task from the endpoint tables first, and stop it once the nodes have applied that.
    if (is_reachable && task.serving) {
      task.serving = false;
    } else if (!is_reachable || !should_run(task) || agents.is_endpoint_withdrawn(task)) {
      task.serving = false;
      task.desired_state = TaskState::kRemove;
    } else {
      draft.wait_for_drain(task);
      continue;
    }
    draft.put(std::move(task));
  }
}

}  // namespace panal
