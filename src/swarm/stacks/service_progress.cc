#include "swarm/stacks/service_progress.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {

namespace {

// A new service may exit a few times while a service that it needs is starting.
constexpr uint64_t kMaxEarlyFailures = 3;

struct TaskTally {
  uint64_t failed = 0;  // the most consecutive failures or early exits in one slot
  uint64_t live = 0, stable = 0;
  bool has_restarted = false;  // after a success that was not early
};

bool restarts_forever(const Service& service) {
  const TaskRestartPolicy& policy = service.spec.task.restart;
  return !is_job(service.spec.mode) && policy.condition == RestartCondition::kAny &&
         (policy.max_attempts == 0 || policy.window > 0);
}

// A service whose tasks succeed within the monitor period, and are restarted forever, never settles.
TaskTally tally_tasks(const Store& store, const Service& service, ProgressGoal goal, WallTime since,
                      WallTime now) {
  const Duration monitor = clamped_duration(effective_update_config(service).monitor);
  TaskTally tally;
  std::map<std::string, uint64_t> exits_by_slot;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    if (is_current_task(service, task) && std::max(task.meta.created, task.started_at) >= since) {
      const bool has_exited = task.status.state == TaskState::kComplete && restarts_forever(service);
      if (has_task_failed(&task)) {
        tally.failed = std::max(tally.failed, task.failures + 1);
      } else if (has_exited && !ran_longer_than(task, monitor.count())) {
        const uint64_t exits = ++exits_by_slot[task.slot == 0 ? task.node_id : std::to_string(task.slot)];
        // The history may be too short to hold them all.
        const uint64_t attempts = service.meta.created >= since ? task.attempt + 1 : 0;
        tally.failed = std::max({tally.failed, exits, attempts});
      } else {
        tally.has_restarted |= has_exited;
      }
    }
    if (!should_run(task) || is_terminal(task.status.state) || is_stranded(store, task)) continue;
    ++tally.live;
    tally.stable += is_running_healthy(task) &&
                    (goal != ProgressGoal::kServing || has_elapsed(now, task.started_at, monitor));
  }
  return tally;
}

// Whether the last update has stopped a task that was meant to keep running.
bool has_replaced_server(const Store& store, const Service& service) {
  if (!service.update || service.spec.task.restart.condition == RestartCondition::kAny ||
      is_rolling_back(service))
    return false;
  const WallTime updated = service.update->started;
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    const bool was_serving = task.started_at != WallTime{} && task.started_at < updated &&
                             (task.failures < kMaxEarlyFailures || updated - task.started_at > 1min);
    return !is_current_task(service, task) && was_serving && !has_self_terminated(task) &&
           (!is_terminal(task.status.state) || task.status.time >= updated);
  });
}

}  // namespace

DeploymentFailure describe_service_failure(const Store& store, const Service& service,
                                           const std::string& reason, WallTime since) {
  const ClusterTask* last = nullptr;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask* task = store.task(id);
    const bool has_failed =
        has_task_failed(task) || (task->status.state == TaskState::kComplete && restarts_forever(service));
    if (has_failed && task->status.time >= since &&
        (!last || last->meta.create_index < task->meta.create_index))
      last = task;
  }
  DeploymentFailure failure{"service " + service.spec.name + ": " + reason, service.spec.name};
  if (!last) return failure;
  failure.task_id = last->meta.id;
  failure.message +=
      ": " + (has_task_failed(last) ? last->status.error
                                    : "a task exited with code 0, but is meant to keep running");
  return failure;
}

ServiceProgress judge_progress(const Store& store, const LeaderFacts& facts, const Service& service,
                               ProgressGoal goal, WallTime since, WallTime now) {
  using enum ServiceProgress::State;
  if (has_schedule(service.spec)) return {kReached};
  if (is_job(service.spec.mode)) goal = ProgressGoal::kCompleted;
  const ServicePorts ports =
      goal == ProgressGoal::kServing ? judge_service_ports(store, facts, service, now) : ServicePorts{};
  const ServiceVerdict verdict = judge_service(store, service, ports, now);
  const WorkloadVerdict& workload = verdict.workload;
  const auto because = [&](const std::string& reason, const std::string& task_id) {
    return DeploymentFailure{"service " + workload.name + ": " + reason, workload.name, task_id};
  };

  if (workload.state == WorkloadState::kStopped && goal == ProgressGoal::kServing && workload.desired > 0 &&
      !verdict.slots.empty() && has_replaced_server(store, service))
    return {kFailed, because("its tasks have exited with code 0, whereas the previous ones kept running",
                             verdict.slots.front().newest->meta.id)};
  if (workload.state == WorkloadState::kStopped) return {kReached};
  if (ports.is_failing()) return {kFailed, because(describe_port_fault(*ports.fault, "task"), ports.task_id)};
  if (verdict.update.is_paused)
    return {kFailed, describe_service_failure(store, service, service.update->message, since)};

  const TaskTally tally = tally_tasks(store, service, goal, since, now);
  const bool is_failing = workload.state == WorkloadState::kFailing;
  const bool must_complete = goal == ProgressGoal::kCompleted;
  const bool is_open = must_complete ? tally.live > 0 : tally.stable < tally.live;
  // Without a task that could still succeed, the restart policy has given up.
  if (is_open ? tally.failed >= kMaxEarlyFailures
              : is_failing && tally.live < workload.desired && !is_rollout_active(service))
    return {kFailed, describe_service_failure(store, service, "its tasks fail", WallTime())};
  const bool hangs = verdict.fault.reason == SlotFault::Reason::kSlow &&
                     verdict.fault.task->status.state == TaskState::kStarting;
  if (is_failing || hangs) return {kStuck, because(workload.message, workload.task_id)};
  if (must_complete)
    return is_open ? ServiceProgress{kPending} : ServiceProgress{kStuck, because("it has not completed", "")};
  if (verdict.update.is_stalled && !is_open && !service.update->wait)
    return {kStuck, because(workload.message, "")};
  if (is_rollout_active(service)) return {kPending};
  if (is_open && tally.has_restarted) return {kStuck, because("its tasks keep exiting", "")};

  // A task that listens on nothing, and has no predecessor that did, may need minutes or never listen.
  if (is_open || ports.unreported_tasks > 0 || (ports.fault && ports.fault->is_suspect)) return {kPending};
  if (const ClusterTask* task = find_unconfirmed_task(store, facts.reported, service))
    return {kStuck, because(kUnconfirmedTaskMessage, task->meta.id)};
  // A task whose node is down still has the status that the node last reported.
  return {count_replicas(store, service).running >= tally.live ? kReached : kPending};
}

}  // namespace panal
