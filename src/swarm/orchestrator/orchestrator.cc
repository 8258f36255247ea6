#include "swarm/orchestrator/orchestrator.h"

#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/slot_reconciler.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

// The next pass continues. The limit gives a user who mistyped a replica count time to correct it.
static constexpr uint64_t kMaxNewSlotsPerPass = 1000;

// Whether the slot counts as a replica: it has a task that should run, or its latest task ended without
// freeing the slot. A slot in the middle of an update step therefore keeps its number.
static bool is_occupied(const ServiceSlots& slots, const Slot& slot) {
  const auto occupies = [&](const ClusterTask* task) {
    return should_run(*task) || (!slots.is_finished(*task) && task->desired_state != TaskState::kRemove);
  };
  if (std::ranges::any_of(slot.tasks, occupies)) return true;
  const ClusterTask* last = slot.tasks.empty() ? nullptr : slot.tasks.back();
  return last && last->desired_state != TaskState::kRemove;
}

// Removes slots until the replica count is met: first those without a running task, then those on the most
// loaded nodes.
static void remove_surplus_slots(ServiceSlots& slots, std::vector<Slot*>& occupied) {
  struct Candidate {
    Slot* slot = nullptr;
    bool is_running = false;
    size_t* node_load = nullptr;  // the number of the service's tasks on its node
  };
  std::map<std::string, size_t> per_node;
  std::vector<Candidate> candidates;
  for (Slot* slot : occupied) {
    // A slot without a task that should run is counted under the empty node ID.
    Candidate candidate{slot, false, &per_node[""]};
    for (const auto* task : slot->tasks)
      if (should_run(*task) && !candidate.is_running) {
        candidate.is_running = is_running_healthy(*task) && !slots.is_lost(*task);
        candidate.node_load = &per_node[task->node_id];
      }
    ++*candidate.node_load;
    candidates.push_back(candidate);
  }
  const auto rank = [](const Candidate& candidate) {
    return std::tuple(!candidate.is_running, *candidate.node_load, candidate.slot->number);
  };
  while (candidates.size() > desired_replicas(slots.service)) {
    const auto worst = std::ranges::max_element(candidates, {}, rank);
    --*worst->node_load;
    slots.remove_slot(*worst->slot);
    candidates.erase(worst);
  }
  occupied.clear();
  for (const auto& candidate : candidates) occupied.push_back(candidate.slot);
}

// Selects one numbered slot for each replica, in update order, and removes all others.
static void select_replicated_slots(ServiceSlots& slots) {
  // `used` holds the numbers that a new slot must not take. They include unoccupied slots whose task is still
  // stopping.
  std::vector<Slot*> occupied;
  std::set<uint64_t> used;
  for (auto& [key, slot] : slots.all) {
    // Only a global service's slots have no number.
    if (slot.number == 0) continue;
    if (is_occupied(slots, slot))
      occupied.push_back(&slot);
    else if (!slots.has_live_task(slot))
      continue;  // the number is free again
    used.insert(slot.number);
  }
  if (occupied.size() > desired_replicas(slots.service)) remove_surplus_slots(slots, occupied);
  const uint64_t target =
      std::min<uint64_t>(desired_replicas(slots.service), occupied.size() + kMaxNewSlotsPerPass);
  for (uint64_t next = 1; occupied.size() < target; ++next)
    if (!used.contains(next)) occupied.push_back(&slots.slot_by_number(next));
  std::ranges::sort(occupied, {}, &Slot::number);
  slots.desired = std::move(occupied);
}

// Handles a global service's slot on a paused node, which neither gains nor loses a task. If an update had
// started there, the slot keeps one task, preferably a healthy one, and stops the others.
static void freeze_slot(ServiceSlots& slots, Slot& slot) {
  TaskList alive;
  const ClusterTask* survivor = nullptr;
  for (const auto* task : slot.tasks) {
    if (!should_run(*task) || slots.is_finished(*task)) continue;
    alive.push_back(task);
    if (!survivor || is_running_healthy(*task) || !is_running_healthy(*survivor)) survivor = task;
  }
  for (const auto* task : alive)
    if (task != survivor) slots.stop_task(slot, *task);
  if (survivor) slots.keep_serving(slot, survivor);
}

// Whether the node has the devices that a global service requests. A task that has them keeps its slot, even
// if the node no longer offers them. A new request evicts a healthy task as a constraint does, unless no node
// can satisfy it.
static bool has_devices_on(const ServiceSlots& slots, const Node& node) {
  const TaskDevices& requested = slots.service.spec.task.devices;
  const auto offers = [&](const Node& other) {
    return offers_devices(other.description.device_offer, requested);
  };
  if (offers(node)) return true;
  const auto slot = slots.all.find(node.meta.id);
  return slot != slots.all.end() && std::ranges::any_of(slot->second.tasks, [&](const ClusterTask* task) {
           if (!should_run(*task) || !is_placed(*task)) return false;
           if (slots.is_current(*task)) return true;
           return is_running_healthy(*task) && task->serving &&
                  (task->spec.devices == requested ||
                   std::ranges::none_of(slots.draft.base.nodes,
                                        [&](const auto& entry) { return offers(entry.second); }));
         });
}

// Selects one slot for each eligible node that is active. The slot of a node that is down, or eligible but
// paused, is neither selected nor removed.
static void select_global_slots(ServiceSlots& slots) {
  for (const auto& [id, node] : slots.draft.base.nodes) {
    // A node that is down keeps its task, because it may return with the container still running.
    if (node.state == NodeState::kDown) continue;
    const bool is_eligible = node.spec.availability != Availability::kDrain && has_devices_on(slots, node) &&
                             satisfies_constraints(slots.service.spec.task, node);
    const auto slot = slots.all.find(id);
    if (is_eligible && node.spec.availability == Availability::kActive)
      slots.desired.push_back(&slots.slot_by_node(id));
    else if (slot == slots.all.end())
      continue;
    else if (is_eligible)
      freeze_slot(slots, slot->second);
    else
      slots.remove_slot(slot->second);
  }
  // The loop above does not visit the slots of nodes that were removed from the swarm.
  for (auto& [id, slot] : slots.all)
    if (!slots.draft.node(id)) slots.remove_slot(slot);
}

static void stop_all_tasks(ServiceSlots& slots) {
  for (auto& [key, slot] : slots.all)
    for (const auto* task : TaskList(slot.tasks))
      if (should_run(*task)) slots.stop_task(slot, *task);
}

static void reconcile_service(ServiceSlots& slots) {
  if (is_run_withheld(slots.service)) return stop_all_tasks(slots);
  if (slots.service.spec.mode == ServiceMode::kGlobal)
    select_global_slots(slots);
  else
    select_replicated_slots(slots);
  // After an automatic rollback, the spec has changed, so the next pass starts over.
  if (!evaluate_rollout(slots)) return;
  // This limits how many slots may update at once to the update's parallelism.
  UpdateBudget budget(slots);
  std::vector<Replacement> replacements;
  for (Slot* slot : slots.desired) reconcile_slot(slots, budget, *slot, replacements);
  if (!gate_replacements(slots, budget, replacements)) return;
  complete_rollout(slots);
  prune_history(slots);
}

void orchestrate(Draft& draft, const AgentProgress& agents) {
  for (const auto& id : draft.subjects()) {
    const Service* service = draft.service(id);
    if (!service || !draft.can_change(id)) continue;
    ServiceSlots slots(draft, agents, *service);
    if (is_job(slots.service.spec.mode))
      reconcile_job(slots);
    else
      reconcile_service(slots);
  }
}

}  // namespace panal
