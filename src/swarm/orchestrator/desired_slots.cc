#include "swarm/orchestrator/desired_slots.h"

#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

// In one pass: the next one goes on. Who mistyped a number can still correct it.
static constexpr uint64_t kNewSlots = 1000;

// Something stands in it, has ended by itself, or made room for its next task: in the middle of a slot's turn
// no other one takes its place.
static bool occupied(const ServiceSlots& s, const Slot& slot) {
  const auto holds = [&](const ClusterTask* t) {
    return is_wanted(*t) || (!s.over(*t) && t->desired != TaskState::kRemove);
  };
  if (std::ranges::any_of(slot.tasks, holds)) return true;
  const ClusterTask* last = slot.tasks.empty() ? nullptr : slot.tasks.back();
  return last && last->desired != TaskState::kRemove;
}

// Those without a running task go first, then those on crowded nodes.
static void drop_surplus(ServiceSlots& s, std::vector<Slot*>& held) {
  struct Candidate {
    Slot* slot = nullptr;
    bool runs = false;
    size_t* crowd = nullptr;  // tasks on its node
  };
  std::map<std::string, size_t> per_node;
  std::vector<Candidate> candidates;
  for (Slot* slot : held) {
    Candidate c{slot, false, &per_node[""]};
    for (const auto* t : slot->tasks)
      if (is_wanted(*t) && !c.runs) {
        c.runs = running_well(*t) && !s.lost(*t);
        c.crowd = &per_node[t->node_id];
      }
    ++*c.crowd;
    candidates.push_back(c);
  }
  const auto rank = [](const Candidate& c) { return std::tuple(!c.runs, *c.crowd, c.slot->number); };
  while (candidates.size() > replicas_of(s.service)) {
    const auto worst = std::ranges::max_element(candidates, {}, rank);
    --*worst->crowd;
    s.give_up(*worst->slot);
    candidates.erase(worst);
  }
  held.clear();
  for (const auto& c : candidates) held.push_back(c.slot);
}

void want_replicas(ServiceSlots& s) {
  std::vector<Slot*> held;
  std::set<uint64_t> used;
  for (auto& [key, slot] : s.all) {
    if (slot.number == 0) continue;
    if (occupied(s, slot))
      held.push_back(&slot);
    else if (!s.alive(slot))
      continue;  // free again
    used.insert(slot.number);
  }
  if (held.size() > replicas_of(s.service)) drop_surplus(s, held);
  const uint64_t most = std::min<uint64_t>(replicas_of(s.service), held.size() + kNewSlots);
  for (uint64_t next = 1; held.size() < most; ++next)
    if (!used.contains(next)) held.push_back(&s.numbered(next));
  std::ranges::sort(held, {}, &Slot::number);
  s.wanted = std::move(held);
}

// A paused node gets no task and loses none. What an update had begun there ends with the task that runs.
static void leave_alone(ServiceSlots& s, Slot& slot) {
  Tasks alive;
  const ClusterTask* stays = nullptr;
  for (const auto* t : slot.tasks) {
    if (!is_wanted(*t) || s.over(*t)) continue;
    alive.push_back(t);
    if (!stays || running_well(*t) || !running_well(*stays)) stays = t;
  }
  for (const auto* t : alive)
    if (t != stays) s.stop(slot, *t);
  if (stays) s.keep(slot, stays);
}

void want_nodes(ServiceSlots& s) {
  for (const auto& [id, n] : s.draft.base.nodes) {
    // A node that is only down keeps its task on record: it may come back with it running.
    if (n.state == NodeState::kDown) continue;
    const bool fits = n.spec.availability != Availability::kDrain && constraints_hold(s.service.spec.task, n);
    const auto slot = s.all.find(id);
    if (fits && n.spec.availability == Availability::kActive)
      s.wanted.push_back(&s.on_node(id));
    else if (slot == s.all.end())
      continue;
    else if (fits)
      leave_alone(s, slot->second);
    else
      s.give_up(slot->second);
  }
  for (auto& [id, slot] : s.all)
    if (!s.draft.node(id)) s.give_up(slot);
}

}  // namespace panal
