#include "swarm/policy/rebalance.h"

#include "swarm/orchestrator/service_slots.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/transitions.h"

namespace panal {

static constexpr Duration kFailureCooldown = 5min;

// Returns one of the service's cluster volumes, or null. Moving it moves the others, and the task follows.
static const ClusterVolume* find_cluster_volume(const Store& store, const Service& service) {
  const auto names = cluster_volume_names(store, service.spec.task);
  return names.empty() ? nullptr : store.volume_by_name(names.front());
}

Result<> check_rebalanceable(const Store& store, const Service& service) {
  if (service.spec.mode != ServiceMode::kReplicated)
    return fail(Code::kInvalid, "only replicated services can be rebalanced");
  // The remaining checks protect a service's only task.
  if (desired_replicas(service) != 1) return {};
  const auto has_local_data = [&](const Mount& mount) {
    return mount.type != "tmpfs" && !is_cluster_mount(store, mount);
  };
  if (std::ranges::any_of(service.spec.task.container.mounts, has_local_data))
    return fail(Code::kInvalid, "the only task of service " + service.spec.name +
                                    " is not moved, because it mounts files on its node");
  // A service with a cluster volume cannot use start-first, so it is exempt from the singleton check below: a
  // request to rebalance it accepts the short interruption.
  if (const ClusterVolume* volume = find_cluster_volume(store, service)) {
    if (find_shared_volumes(store, *volume).service_ids.size() == 1) return {};
    return fail(Code::kInvalid, "the only task of service " + service.spec.name +
                                    " is not moved, because it shares a volume with another service: use "
                                    "panal volume move");
  }
  // A singleton has one replica and the stop-first order, so its old and new tasks must not overlap.
  if (is_singleton(service))
    return fail(Code::kInvalid, "the only task of service " + service.spec.name +
                                    " is not moved, because that would interrupt the service: set "
                                    "--update-order start-first to allow it");
  return {};
}

// Whether each slot has exactly one live task, which is current, healthy and on a ready node.
static bool is_converged(const Draft& draft, const Service& service) {
  if (has_unfinished_update(service)) return false;
  if (const ClusterVolume* volume = find_cluster_volume(draft.base, service); volume && volume->operation)
    return false;
  uint64_t healthy = 0;
  for (const auto& id : draft.tasks_of(service.meta.id)) {
    const ClusterTask& task = *draft.task(id);
    if (is_terminal(task.status.state)) continue;
    const Node* node = draft.node(task.node_id);
    if (!should_run(task) || !task.serving || task.spec_version != service.spec_version ||
        !is_running_healthy(task))
      return false;
    if (!node || node->state != NodeState::kReady) return false;
    ++healthy;
  }
  return healthy == desired_replicas(service);
}

// Returns the error of a failed attempt to move the service's cluster volume since the given time, or "".
static std::string find_failed_move(const Draft& draft, const Service& service, WallTime since) {
  const ClusterVolume* volume = find_cluster_volume(draft.base, service);
  return volume && volume->last_result.time >= since ? volume->last_result.error : "";
}

// Whether the node has been unchanged for `stable_for`, no task of the service has failed on it recently, and
// no operation on the service's cluster volume has failed recently.
static bool is_stable_target(Draft& draft, const Service& service, const std::string& node_id,
                             Duration stable_for) {
  if (!find_failed_move(draft, service, draft.now - kFailureCooldown).empty()) return false;
  if (!draft.has_elapsed(service.meta.id, draft.node(node_id)->meta.updated, stable_for)) return false;
  return std::ranges::all_of(draft.tasks_of(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *draft.task(id);
    const bool failed =
        has_self_terminated(task) && task.status.state != TaskState::kComplete && task.node_id == node_id;
    return !failed || draft.has_elapsed(service.meta.id, task.status.time, kFailureCooldown);
  });
}

// Creates a replacement on the target node. Once that is healthy, the orchestrator stops the old task.
static void start_move(Draft& draft, const AgentProgress& agents, const Service& service,
                       const TaskMove& task_move) {
  // A task follows its cluster volume, so the volume is moved instead. `is_requested` keeps the leader from
  // cancelling the move as unnecessary.
  if (const ClusterVolume* stored = find_cluster_volume(draft.base, service)) {
    ClusterVolume volume = *stored;
    start_move(volume, task_move.node_id, draft.now);
    volume.operation->is_requested = true;
    return draft.put(std::move(volume));
  }
  ServiceSlots slots(draft, agents, service);
  const ClusterTask& old = *draft.task(task_move.task_id);
  ClusterTask next;
  next.replaces = old.meta.id;
  next.not_before = draft.now;
  // A move is not an update step, so the rollout must not monitor the replacement.
  next.verdict = Verdict::kPassed;
  next.restarts = old.restarts;
  Slot& slot = slots.slot_by_number(old.slot);
  ClusterTask created = *slots.create_task(slot, std::move(next));
  created.node_id = task_move.node_id;
  slots.update_task(slot, std::move(created));
}

// ---- One-time rebalance

// An empty `failure` means that the rebalance has succeeded.
static void finish_rebalance(Draft& draft, Service service, std::string failure) {
  service.rebalance->completed = draft.now;
  service.rebalance->failure = std::move(failure);
  draft.put(std::move(service));
}

// Returns a task that has failed on the node since the rebalance started. Another task would probably fail
// there, too.
static const ClusterTask* find_failed_task(const Draft& draft, const Service& service,
                                           const std::string& node_id) {
  for (const auto& id : draft.tasks_of(service.meta.id)) {
    const ClusterTask& task = *draft.task(id);
    const bool failed = has_self_terminated(task) && task.status.state != TaskState::kComplete;
    if (failed && task.node_id == node_id && task.status.time >= service.rebalance->started) return &task;
  }
  return nullptr;
}

// Starts the next move or ends the rebalance. It waits while an update is in progress or a task is not
// healthy.
static void step_manual_rebalance(Draft& draft, const AgentProgress& agents, const Service& service) {
  if (const auto allowed = check_rebalanceable(draft.base, service); !allowed)
    return finish_rebalance(draft, service, allowed.error().message);
  if (has_unfinished_update(service) && is_rollout_paused(service))
    return finish_rebalance(draft, service, "the service's update is paused");
  if (!is_converged(draft, service)) return;
  if (const std::string error = find_failed_move(draft, service, service.rebalance->started); !error.empty())
    return finish_rebalance(draft, service, "failed to move its volume: " + error);
  const auto task_move = find_better_node(draft, service);
  if (!task_move) return finish_rebalance(draft, service, /*failure=*/"");
  if (const ClusterTask* failed = find_failed_task(draft, service, task_move->node_id))
    return finish_rebalance(draft, service,
                            "a task failed on " + draft.node(task_move->node_id)->description.hostname +
                                ": " + failed->status.error);
  Service next = service;
  ++next.rebalance->moved;
  draft.put(std::move(next));
  start_move(draft, agents, service, *task_move);
}

void rebalance_services(Draft& draft, const AgentProgress& agents) {
  // Only one task in the swarm moves at a time.
  if (!draft.base.indexes.replacement_tasks.members().empty()) return;
  // This index also lists the services with a one-time rebalance in progress, even without the label.
  for (const auto& id : draft.base.indexes.services_by_label(kRebalanceLabel)) {
    const Service& service = *draft.service(id);
    if (service.rebalance && service.rebalance->completed == WallTime{}) {
      step_manual_rebalance(draft, agents, service);
      // The draft has changes only if the step has started a move or ended the rebalance.
      if (!draft.empty()) return;
      continue;
    }
    if (desired_replicas(service) == 0 || !check_rebalanceable(draft.base, service) ||
        !is_converged(draft, service))
      continue;
    const auto policies = parse_policies(service.spec);
    if (!policies || !policies->rebalance) continue;
    const auto task_move = find_better_node(draft, service);
    if (!task_move || !is_stable_target(draft, service, task_move->node_id, policies->rebalance->stable_for))
      continue;
    return start_move(draft, agents, service, *task_move);
  }
}

}  // namespace panal
