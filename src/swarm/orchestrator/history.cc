#include "swarm/orchestrator/history.h"

namespace panal {

// A slot that was scaled away loses its tasks, so that their containers release their volumes. Tasks that
// exited by themselves stay: users scale a crashing service to zero before they read its logs.
static void clear_surplus(ServiceSlots& s, Slot& slot) {
  const auto ended = [](const ClusterTask* t) { return terminal(t->status.state); };
  if (slot.tasks.empty() || slot.tasks.back()->desired != TaskState::kRemove) return;
  if (!std::ranges::all_of(slot.tasks, ended)) return;
  for (const auto* t : Tasks(slot.tasks))
    if (!ended_itself(*t)) s.erase(slot, *t);
  if (!slot.tasks.empty()) s.give_up(slot);  // the last task marks the slot as free
}

// The last word about a slot stays: what its restart policy and a rollout decide by.
void forget(ServiceSlots& s) {
  if (s.service.spec.mode == ServiceMode::kReplicated)
    for (auto& [key, slot] : s.all) clear_surplus(s, slot);
  const int64_t limit = s.draft.base.cluster.task_history;
  if (limit < 0) return;
  for (auto& [key, slot] : s.all) {
    const ClusterTask* newest = s.newest(slot);
    Tasks done;
    for (const auto* t : slot.tasks) {
      const bool is_history = !is_wanted(*t) || (t->job && !s.current(*t));
      if (s.over(*t) && is_history && t != newest && t != slot.tasks.back()) done.push_back(t);
    }
    const size_t stay = slot.tasks.size() - done.size(), most = static_cast<size_t>(limit);
    const size_t keep = most > stay ? most - stay : 0;
    for (size_t i = 0; i + keep < done.size(); ++i) s.erase(slot, *done[i]);
  }
}

static bool is_gone(Draft& draft, const ClusterTask& t, const Node* n) {
  if (!is_attachment(t))
    return terminal(t.status.state) || t.status.state < TaskState::kAssigned || t.node_id.empty() || !n;
  // An attachment lasts as long as its container, of which its node tells, or as its node.
  if (!n) return true;
  if (!terminal(t.status.state)) return false;
  const Duration shown = t.status.state == TaskState::kRejected ? 30s : 0s;
  return draft.passed(t.meta.id, t.status.time, shown);
}

void remove_orphans(Draft& draft, const Situation& situation) {
  std::vector<std::string> ids;
  draft.each_task([&](const ClusterTask& t) {
    if (!draft.service(t.service_id)) ids.push_back(t.meta.id);
  });
  for (const auto& id : ids) {
    ClusterTask t = *draft.task(id);
    if (!draft.has_room_for(subject_of(t))) continue;
    const Node* n = draft.node(t.node_id);
    if (is_gone(draft, t, n)) {
      draft.erase_task(id);
      continue;
    }
    if (is_attachment(t) || t.desired == TaskState::kRemove) continue;
    const bool serves = t.status.state == TaskState::kRunning && n->state == NodeState::kReady;
    if (serves && t.serving) {
      t.serving = false;
    } else if (!serves || !is_wanted(t) || situation.out_of_tables(t)) {
      t.serving = false;
      t.desired = TaskState::kRemove;
    } else {
      draft.leaves(t);
      continue;
    }
    draft.put(std::move(t));
  }
}

}  // namespace panal
