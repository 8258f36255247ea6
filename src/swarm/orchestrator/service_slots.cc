#include "swarm/orchestrator/service_slots.h"

#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/autoscaler.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

bool ended_itself(const ClusterTask& t) {
  return t.status.state == TaskState::kComplete || t.status.state == TaskState::kFailed ||
         t.status.state == TaskState::kRejected;
}
bool has_begun(const ClusterTask& t) {
  return t.came_up != WallTime{} || ended_itself(t) ||
         (t.status.state >= TaskState::kAssigned && !terminal(t.status.state));
}

ServiceSlots::ServiceSlots(Draft& d, const Situation& situation, const Service& s)
    : draft(d), service(s), config(update_config(s)), situation_(situation) {
  Tasks found;
  for (const auto& id : draft.tasks_of(service.meta.id))
    if (const auto* t = draft.task(id)) {
      take_over(*t);
      measure(*draft.task(id));
      found.push_back(draft.task(id));
    }
  std::ranges::sort(found, {}, [](const ClusterTask* t) {
    return std::tuple(t->meta.born ? t->meta.born : UINT64_MAX, t->spec_version, t->attempt, t->meta.id);
  });
  for (const auto* t : found) (t->slot ? numbered(t->slot) : on_node(t->node_id)).tasks.push_back(t);
}

// What no decision changes: the task of a node that was removed is over, and one that has all that the new
// spec asks for takes over its version.
void ServiceSlots::take_over(const ClusterTask& given) {
  const bool alive = !terminal(given.status.state);
  if (alive && !given.node_id.empty() && !draft.node(given.node_id)) {
    ClusterTask t = given;
    t.status.state = TaskState::kOrphaned;
    t.status.healthy = false;
    t.status.time = draft.now;
    t.status.message = "orphaned";
    t.status.error = "its node was removed from the swarm";
    return draft.put(std::move(t));
  }
  if (current(given) || !alive || !is_wanted(given) || lost(given) || is_job(service.spec.mode)) return;
  if (!keeps_task(given, service.spec, draft.node(given.node_id))) return;
  ClusterTask t = given;
  t.spec = service.spec.task;
  t.spec_version = service.spec_version;
  t.verdict = Verdict::kPassed;
  t.turn = {};
  // The new placement may be the fix for a task that keeps failing.
  if (restart_backoff(t.spec.restart, t.failures) > 0s) t.not_before = std::min(t.not_before, draft.now);
  t.failures = 0;
  draft.put(std::move(t));
}

// What autoscaling goes by.
void ServiceSlots::measure(const ClusterTask& given) {
  const bool wanted = service.scaled != 0, counted = wanted && counts_requests(service.spec);
  if ((given.measured == wanted && given.counted == counted) || terminal(given.status.state)) return;
  ClusterTask t = given;
  t.measured = wanted;
  t.counted = counted;
  draft.put(std::move(t));
}

Slot& ServiceSlots::numbered(uint64_t number) {
  Slot& slot = all[std::to_string(number)];
  slot.number = number;
  return slot;
}
Slot& ServiceSlots::on_node(const std::string& node_id) {
  Slot& slot = all[node_id];
  slot.node_id = node_id;
  return slot;
}

bool ServiceSlots::lost(const ClusterTask& t) const {
  if (t.node_id.empty()) return false;
  const Node* n = draft.node(t.node_id);
  if (n && single() && keeps_singles(*n, draft.now)) {
    draft.due(service.meta.id, n->keeps_until);
    return false;
  }
  return !n || n->state == NodeState::kDown;
}

bool ServiceSlots::fits(const ClusterTask& t) const {
  if (t.node_id.empty()) return true;
  const Node* n = draft.node(t.node_id);
  return n && n->spec.availability != Availability::kDrain && constraints_hold(t.spec, *n);
}

bool ServiceSlots::single() const { return one_copy(service); }

bool ServiceSlots::alive(const Slot& slot) const {
  return std::ranges::any_of(slot.tasks, [this](const ClusterTask* t) { return !over(*t); });
}
bool ServiceSlots::any_alive() const {
  return std::ranges::any_of(all, [this](const auto& item) { return alive(item.second); });
}

const ClusterTask* ServiceSlots::newest(const Slot& slot) const {
  const auto rank = [](const ClusterTask* t) {  // without a version: of this plan
    return std::pair(is_wanted(*t), t->meta.version ? t->meta.version : UINT64_MAX);
  };
  const ClusterTask* found = nullptr;
  for (const auto* t : slot.tasks)
    if (current(*t) && t->desired != TaskState::kRemove && (!found || rank(t) >= rank(found))) found = t;
  return found;
}

const ClusterTask* ServiceSlots::make(Slot& slot, ClusterTask t) {
  t.meta.id = draft.new_id();
  t.meta.created = draft.now;
  t.service_id = service.meta.id;
  t.service_name = service.spec.name;
  t.service_labels = service.spec.labels;
  t.registry_auth = service.registry_auth;
  t.slot = slot.number;
  t.node_id = slot.node_id;
  t.spec = service.spec.task;
  t.spec_version = service.spec_version;
  t.job = is_job(service.spec.mode);
  if (single() && !slot.tasks.empty() && slot.tasks.back()->next_node != kNowhere)
    t.next_node = slot.tasks.back()->next_node;
  t.measured = service.scaled != 0;
  t.counted = t.measured && counts_requests(service.spec);
  t.status.state = TaskState::kNew;
  t.status.time = draft.now;
  t.status.message = "created";
  draft.put(t);
  slot.tasks.push_back(draft.task(t.meta.id));
  return slot.tasks.back();
}

void ServiceSlots::put(Slot& slot, ClusterTask t) {
  const std::string id = t.meta.id;
  draft.put(std::move(t));
  for (auto& held : slot.tasks)
    if (held->meta.id == id) held = draft.task(id);
}

void ServiceSlots::erase(Slot& slot, const ClusterTask& task) {
  const std::string id = task.meta.id;
  std::erase(slot.tasks, &task);
  draft.erase_task(id);
}

void ServiceSlots::stop(Slot& slot, const ClusterTask& given, TaskState desired) {
  ClusterTask t = given;
  const bool may_serve = !over(t) && t.status.state >= TaskState::kRunning;
  if (t.serving && may_serve) {
    t.serving = false;
    return put(slot, std::move(t));
  }
  if (t.desired >= desired) return;
  if (may_serve && is_wanted(t) && !situation_.out_of_tables(t)) return draft.leaves(t);
  t.serving = false;
  t.desired = desired;
  if (t.status.state < TaskState::kAssigned) {
    t.status.state = TaskState::kShutdown;
    t.status.message = "shutdown";
    t.status.time = draft.now;
  }
  put(slot, std::move(t));
}

const ClusterTask* ServiceSlots::keep(Slot& slot, const ClusterTask* t) {
  if (t->serving) return t;
  ClusterTask back = *t;
  back.serving = true;
  put(slot, back);
  return draft.task(back.meta.id);
}

bool ServiceSlots::waits_for_next(const ClusterTask& t) {
  if (!situation_.next_has_image || !single() || !t.serving || !running_well(t) || t.next_node == kNowhere)
    return false;
  const Node* next = draft.node(t.next_node);
  if (!next || !node_takes_tasks(*next) || !suits(service.spec.task, *next)) {
    draft.foresee(t);
    return true;
  }
  if (situation_.next_has_image(t)) return false;
  draft.stays(t);
  return true;
}

void ServiceSlots::give_up(Slot& slot) {
  for (const auto* t : Tasks(slot.tasks)) {
    const bool last = t->meta.id == slot.tasks.back()->meta.id;
    if (last || is_wanted(*t) || !over(*t)) stop(slot, *t, TaskState::kRemove);
  }
}

}  // namespace panal
