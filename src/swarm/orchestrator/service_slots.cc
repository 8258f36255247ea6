#include "swarm/orchestrator/service_slots.h"

#include "swarm/orchestrator/spec_change.h"
#include "swarm/orchestrator/stale_devices.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/volumes/task_rules.h"

namespace panal {

ServiceSlots::ServiceSlots(Draft& target_draft, const AgentProgress& agents, const Service& reconciled)
    : draft(target_draft), service(reconciled), config(effective_update_config(reconciled)), agents_(agents) {
  TaskList found;
  for (const auto& id : draft.tasks_of(service.meta.id))
    if (const auto* task = draft.task(id)) {
      // Each of these calls may replace the task in the draft, so the task is looked up again after it.
      normalize_task(*task);
      sync_usage_reporting(*draft.task(id));
      found.push_back(draft.task(id));
    }
  // Sort the oldest first. A task that is not in the store yet has no create index, and comes last.
  std::ranges::sort(found, {}, [](const ClusterTask* task) {
    return std::tuple(task->meta.create_index ? task->meta.create_index : UINT64_MAX, task->spec_version,
                      task->attempt, task->meta.id);
  });
  for (const auto* task : found)
    (task->slot ? slot_by_number(task->slot) : slot_by_node(task->node_id)).tasks.push_back(task);
}

// Updates a task before its slot is reconciled. The task of a removed node becomes orphaned, and a task that
// already satisfies the new spec adopts its version.
void ServiceSlots::normalize_task(const ClusterTask& original) {
  const bool is_alive = !is_terminal(original.status.state);
  if (is_alive && !original.node_id.empty() && !draft.node(original.node_id)) {
    ClusterTask task = original;
    task.status.state = TaskState::kOrphaned;
    task.status.healthy = false;
    task.status.time = draft.now;
    task.status.message = "orphaned";
    task.status.error = "its node was removed from the swarm";
    task.status.wait_reason = WaitReason::kNone;
    return draft.put(std::move(task));
  }
  // Only an outdated task that still runs can adopt the new version, and the task of a job never does.
  if (is_current(original) || !is_alive || !should_run(original) || is_lost(original) ||
      is_job(service.spec.mode))
    return;
  if (!task_matches_spec(original, service.spec, draft.node(original.node_id))) return;
  ClusterTask task = original;
  task.spec = service.spec.task;
  task.spec_version = service.spec_version;
  // The task is not replaced, so the update neither monitors it nor counts the update delay from its start.
  task.verdict = Verdict::kPassed;
  task.first_started_at = {};
  // The new placement may be the fix for a task that keeps failing.
  if (restart_backoff(task.spec.restart, task.failures) > 0s)
    task.not_before = std::min(task.not_before, draft.now);
  task.failures = 0;
  draft.put(std::move(task));
}

// Sets the flags that make the agent report the usage that the autoscaler needs.
void ServiceSlots::sync_usage_reporting(const ClusterTask& original) {
  // `scaled_replicas` is 0 unless the service is autoscaled.
  const bool reports_usage = service.scaled_replicas != 0;
  const bool reports_requests = reports_usage && counts_requests(service.spec);
  if ((original.reports_usage == reports_usage && original.reports_requests == reports_requests) ||
      is_terminal(original.status.state))
    return;
  ClusterTask task = original;
  task.reports_usage = reports_usage;
  task.reports_requests = reports_requests;
  draft.put(std::move(task));
}

Slot& ServiceSlots::slot_by_number(uint64_t number) {
  Slot& slot = all[std::to_string(number)];
  slot.number = number;
  return slot;
}
Slot& ServiceSlots::slot_by_node(const std::string& node_id) {
  Slot& slot = all[node_id];
  slot.node_id = node_id;
  return slot;
}

bool ServiceSlots::is_lost(const ClusterTask& task) const {
  if (task.node_id.empty()) return false;
  const Node* node = draft.node(task.node_id);
  // A task is fenced once one of its cluster volumes has a new primary. Until then, a task under a lease
  // outlasts its node's absence, because the lease pauses it and it may resume.
  if (is_fenced(draft, task)) return true;
  if (node && is_guarded_by_lease(draft, task)) return false;
  if (node && is_singleton(service) && is_in_restart_grace(*node, draft.now)) {
    draft.wake_at(service.meta.id, node->restart_grace_until);
    return false;
  }
  return !node || node->state == NodeState::kDown;
}

bool ServiceSlots::can_stay(const ClusterTask& task) const {
  if (task.node_id.empty()) return true;
  const Node* node = draft.node(task.node_id);
  // Cluster volumes decide first: a task stays while they are copied, and stops before they are handed over.
  if (const VolumeDemand demand = volume_demand(draft, task); demand != VolumeDemand::kNone)
    return demand == VolumeDemand::kStay;
  return node && node->spec.availability != Availability::kDrain && satisfies_constraints(task.spec, *node) &&
         !has_stale_device(draft, service, task, *node);
}

bool ServiceSlots::has_live_task(const Slot& slot) const {
  return std::ranges::any_of(slot.tasks, [this](const ClusterTask* task) { return !is_finished(*task); });
}
bool ServiceSlots::has_any_live_task() const {
  return std::ranges::any_of(all, [this](const auto& item) { return has_live_task(item.second); });
}

const ClusterTask* ServiceSlots::current_task(const Slot& slot) const {
  const auto rank = [](const ClusterTask* task) {  // version 0: created in this pass
    return std::pair(should_run(*task), task->meta.version ? task->meta.version : UINT64_MAX);
  };
  const ClusterTask* found = nullptr;
  for (const auto* task : slot.tasks)
    if (is_current(*task) && task->desired_state != TaskState::kRemove &&
        (!found || rank(task) >= rank(found)))
      found = task;
  return found;
}

ClusterTask make_task(ClusterTask task, const Service& service, std::string id, WallTime now) {
  task.meta.id = std::move(id);
  task.meta.created = now;
  task.service_id = service.meta.id;
  task.service_name = service.spec.name;
  task.service_labels = service.spec.labels;
  task.registry_auth = service.registry_auth;
  task.spec = service.spec.task;
  task.spec_version = service.spec_version;
  task.belongs_to_job = is_job(service.spec.mode);
  task.reports_usage = service.scaled_replicas != 0;
  task.reports_requests = task.reports_usage && counts_requests(service.spec);
  task.status.state = TaskState::kNew;
  task.status.time = now;
  task.status.message = "created";
  return task;
}

const ClusterTask* ServiceSlots::create_task(Slot& slot, ClusterTask task) {
  task = make_task(std::move(task), service, draft.new_id(), draft.now);
  task.slot = slot.number;
  task.node_id = slot.node_id;
  // The scheduler prefers `next_node`, which has prefetched the image for this task.
  if (is_singleton(service) && !slot.tasks.empty() && slot.tasks.back()->next_node != kNoNextNode)
    task.next_node = slot.tasks.back()->next_node;
  draft.put(task);
  slot.tasks.push_back(draft.task(task.meta.id));
  return slot.tasks.back();
}

void ServiceSlots::update_task(Slot& slot, ClusterTask task) {
  const std::string id = task.meta.id;
  draft.put(std::move(task));
  for (auto& entry : slot.tasks)
    if (entry->meta.id == id) entry = draft.task(id);
}

void ServiceSlots::delete_task(Slot& slot, const ClusterTask& task) {
  const std::string id = task.meta.id;
  std::erase(slot.tasks, &task);
  draft.erase_task(id);
}

void ServiceSlots::stop_task(Slot& slot, const ClusterTask& original, TaskState desired_state) {
  ClusterTask task = original;
  // The first step withdraws the task from the endpoint tables. A later pass sets the desired state.
  const bool may_have_traffic = !is_finished(task) && task.status.state >= TaskState::kRunning;
  if (task.serving && may_have_traffic) {
    task.serving = false;
    return update_task(slot, std::move(task));
  }
  // Task states are ordered, and the desired state never moves backward.
  if (task.desired_state >= desired_state) return;
  if (may_have_traffic && should_run(task) && !agents_.is_endpoint_withdrawn(task))
    return draft.wait_for_drain(task);
  task.serving = false;
  task.desired_state = desired_state;
  // No agent has received the task, so none would report its shutdown.
  if (task.status.state < TaskState::kAssigned) {
    task.status.state = TaskState::kShutdown;
    task.status.message = "shutdown";
    task.status.wait_reason = WaitReason::kNone;
    task.status.time = draft.now;
  }
  update_task(slot, std::move(task));
}

const ClusterTask* ServiceSlots::keep_serving(Slot& slot, const ClusterTask* task) {
  if (task->serving) return task;
  ClusterTask restored = *task;
  restored.serving = true;
  update_task(slot, restored);
  return draft.task(restored.meta.id);
}

bool ServiceSlots::needs_prefetch(const ClusterTask& task) const {
  return agents_.is_image_prefetched &&
         (is_singleton(service) || task.spec.container.image != service.spec.task.container.image);
}

Result<bool> ServiceSlots::poll_prefetch(const ClusterTask& task) {
  const bool is_done = agents_.is_image_prefetched(task);
  if (std::string error = agents_.prefetch_error ? agents_.prefetch_error(task) : ""; !error.empty())
    return fail(Code::kNotFound, std::move(error));
  if (!is_done) draft.wait_for_prefetch(task);
  return is_done;
}

bool ServiceSlots::waits_for_prefetch(const ClusterTask& task) {
  // There is no wait if prefetching is off, the task does not serve, or no node would accept its successor.
  if (!agents_.is_image_prefetched || !is_singleton(service) || !task.serving || !is_running_healthy(task) ||
      task.next_node == kNoNextNode)
    return false;
  const Node* next = draft.node(task.next_node);
  // No next node was chosen yet, or it no longer qualifies. The scheduler chooses one later in this pass.
  if (!next || !is_schedulable(*next) || !satisfies_placement(service.spec.task, *next)) {
    draft.request_next_node(task);
    return true;
  }
  if (agents_.is_image_prefetched(task)) return false;
  draft.wait_for_prefetch(task);
  return true;
}

void ServiceSlots::remove_slot(Slot& slot) {
  // The loop uses a copy, because stop_task() replaces entries of `slot.tasks`.
  for (const auto* task : TaskList(slot.tasks)) {
    // The last task always gets the desired state `remove`, which marks the slot as free. Earlier tasks that
    // have been stopped need no update, and clear_removed_slot() decides which of them stay as history.
    const bool is_last = task->meta.id == slot.tasks.back()->meta.id;
    if (is_last || should_run(*task) || !is_finished(*task)) stop_task(slot, *task, TaskState::kRemove);
  }
}

}  // namespace panal
