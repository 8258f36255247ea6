#include "swarm/orchestrator/replacement_gate.h"

#include <algorithm>

#include "swarm/scheduler/placement_trial.h"

namespace panal {

namespace {

struct GateDecision {
  std::vector<const Replacement*> to_stop;
  std::vector<std::pair<const Replacement*, std::string>> next_nodes;  // to record, so that they prefetch
  uint64_t blocked_count = 0;
  Wait obstacle;              // of the first blocked slot
  bool has_examined = false;  // the budget has allowed a look at some replacement
  bool is_waiting = false;    // for an image, or for tasks that are about to end
};

// Reserves room for the service's tasks that will be scheduled before the replacements. Returns whether an
// old task is still stopping.
bool reserve_earlier_steps(const ServiceSlots& slots, PlacementTrial& trial) {
  bool has_stopping_task = false;
  for (const Slot* slot : slots.desired) {
    if (const ClusterTask* current = slots.current_task(*slot)) {
      if (should_run(*current) && !was_dispatched(*current) && current->status.error.empty())
        trial.reserve(*current);
      continue;
    }
    const ClusterTask* stopping = nullptr;
    bool serves = false;
    for (const ClusterTask* task : slot->tasks) {
      if (slots.is_finished(*task)) continue;
      serves |= should_run(*task) && task->serving;
      stopping = task;
    }
    if (serves || !stopping) continue;
    trial.reserve(*stopping);
    has_stopping_task = true;
  }
  return has_stopping_task;
}

// Adds the replacement to the decision, and returns its obstacle if it has one.
Wait examine(ServiceSlots& slots, PlacementTrial& trial, const Replacement& replacement,
             GateDecision& decision) {
  const ClusterTask& task = *slots.draft.task(replacement.task_id);
  const bool stops = replacement.kind != Replacement::Kind::kStartFirst;
  const auto [node_id, obstacle] = trial.try_replace(
      task, stops ? PlacementTrial::OldTask::kStops : PlacementTrial::OldTask::kKeepsRunning);
  if (!is_running_healthy(task)) {
    decision.to_stop.push_back(&replacement);
    return {};
  }
  if (obstacle || !stops) return obstacle;

  bool is_ready = !node_id.empty();
  if (is_ready && slots.needs_prefetch(task)) {
    if (task.next_node != node_id) {
      decision.next_nodes.emplace_back(&replacement, node_id);
      is_ready = false;
    } else {
      const Result<bool> is_prefetched = slots.poll_prefetch(task);
      if (!is_prefetched) return {WaitReason::kImage, is_prefetched.error().message};
      is_ready = *is_prefetched;
    }
  }
  if (is_ready) decision.to_stop.push_back(&replacement);
  decision.is_waiting |= !is_ready;
  return {};
}

GateDecision decide(ServiceSlots& slots, UpdateBudget& budget, const std::vector<Replacement>& replacements) {
  GateDecision decision;
  std::optional<PlacementTrial> trial;
  bool has_stopping_task = false;
  for (const Replacement& replacement : replacements) {
    const bool begins_step = replacement.kind == Replacement::Kind::kStopFirst;
    if (begins_step && !(budget.has_room() && tolerates_blocked_slots(slots, decision.blocked_count)))
      continue;
    if (!trial) has_stopping_task = reserve_earlier_steps(slots, trial.emplace(slots.draft));
    const Wait obstacle = examine(slots, *trial, replacement, decision);
    if (!obstacle && begins_step) (void)budget.try_acquire();  // has_room() was true
    if (obstacle && decision.blocked_count++ == 0) decision.obstacle = obstacle;
  }
  decision.has_examined = trial.has_value();
  // An obstacle counts only once the other steps have settled, because they may free what it lacks.
  if (decision.blocked_count > 0 && (has_stopping_task || decision.is_waiting || !decision.to_stop.empty())) {
    decision.blocked_count = 0;
    decision.is_waiting = true;
  }
  return decision;
}

// Whether a task of the current version has got a node, which shows that the version can run.
bool has_placed_current_task(const ServiceSlots& slots) {
  return std::ranges::any_of(slots.desired, [&slots](const Slot* slot) {
    const ClusterTask* task = slots.current_task(*slot);
    return task &&
           (is_running_healthy(*task) || (task->verdict == Verdict::kPending && was_dispatched(*task)));
  });
}

}  // namespace

bool gate_replacements(ServiceSlots& slots, UpdateBudget& budget,
                       const std::vector<Replacement>& replacements) {
  const GateDecision decision = decide(slots, budget, replacements);
  const bool is_paused = is_paused_by_obstacle(slots);
  if (is_paused || decision.has_examined)
    slots.draft.wait_condition(slots.service.meta.id).needs_every_pass = true;

  for (const auto& [replacement, node_id] : decision.next_nodes) {
    ClusterTask task = *slots.draft.task(replacement->task_id);
    task.next_node = node_id;
    slots.update_task(*replacement->slot, std::move(task));
  }
  if (is_paused) {
    const bool is_clear =
        decision.blocked_count == 0 && !decision.is_waiting && has_placed_current_task(slots);
    if (is_clear || !decision.to_stop.empty()) resume_rollout(slots);
    return true;
  }
  for (const Replacement* replacement : decision.to_stop)
    slots.stop_task(*replacement->slot, *slots.draft.task(replacement->task_id));
  return report_blocked_slots(slots, decision.blocked_count, decision.obstacle);
}

}  // namespace panal
