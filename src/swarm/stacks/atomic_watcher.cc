#include "swarm/stacks/atomic_watcher.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/stacks/rollback.h"
#include "swarm/verdict/slot_faults.h"

namespace panal {

namespace {

// A new service may exit a few times while a service that it needs is starting.
constexpr uint64_t kMaxEarlyFailures = 3;
// Gives a waiting client the time to read a failed task's log, which a rollback may remove with its service.
constexpr Duration kFailureLogGrace = 1s;

// The tasks of one service, as far as they concern a deployment.
struct TaskTally {
  uint64_t failed = 0;       // the most consecutive failures in one slot
  uint64_t early_exits = 0;  // the most in one slot; see has_exited_early()
  uint64_t live = 0, stable = 0;
  std::string error;  // of a failed task
  std::optional<WallTime> first_failure;
};

// A service whose tasks succeed within the monitor period is restarted forever, and never settles.
bool has_exited_early(const Service& service, const ClusterTask& task, Duration monitor) {
  const TaskRestartPolicy& policy = service.spec.task.restart;
  const bool always_restarts = !is_job(service.spec.mode) && policy.condition == RestartCondition::kAny &&
                               (policy.max_attempts == 0 || policy.window > 0);
  return always_restarts && task.status.state == TaskState::kComplete &&
         !ran_longer_than(task, monitor.count());
}

TaskTally tally_tasks(const Store& store, const Service& service, WallTime since, WallTime now) {
  const Duration monitor = clamped_duration(effective_update_config(service).monitor);
  TaskTally tally;
  std::map<std::string, uint64_t> exits_by_slot;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask& task = *store.task(id);
    if (is_current_task(service, task) && task.meta.created >= since &&
        (has_task_failed(&task) || has_exited_early(service, task, monitor))) {
      tally.first_failure = std::min(tally.first_failure.value_or(task.meta.updated), task.meta.updated);
      if (has_task_failed(&task)) {
        tally.failed = std::max(tally.failed, task.failures + 1);
        tally.error = task.status.error;
      } else {
        const uint64_t exits = ++exits_by_slot[task.slot == 0 ? task.node_id : std::to_string(task.slot)];
        // The history may be too short to hold them all.
        const uint64_t attempts = service.meta.created >= since ? task.attempt + 1 : 0;
        tally.early_exits = std::max({tally.early_exits, exits, attempts});
        if (tally.error.empty()) tally.error = "a task exited with code 0, but is meant to keep running";
      }
    }
    if (!should_run(task) || is_terminal(task.status.state) || is_stranded(store, task)) continue;
    ++tally.live;
    tally.stable += is_running_healthy(task) && has_elapsed(now, task.started_at, monitor);
  }
  return tally;
}

// Returns true once the service works, false while that is open, and an error if it has failed.
Result<bool> has_settled(const Store& store, const LeaderFacts& facts, const Service& service, WallTime since,
                         WallTime now) {
  const ServicePorts ports = judge_service_ports(store, facts, service, now);
  if (ports.is_failing()) return fail(Code::kConflict, describe_port_fault(*ports.fault, "task"));
  const TaskTally tally = tally_tasks(store, service, since, now);
  Result<bool> failure = false;
  if (tally.first_failure && has_elapsed(now, *tally.first_failure, kFailureLogGrace))
    failure = fail(Code::kConflict, "its tasks fail: " + tally.error);
  if (is_job(service.spec.mode)) {
    if (tally.live > 0) return tally.failed < kMaxEarlyFailures ? Result<bool>(false) : failure;
    const JobProgress progress = job_progress(store, service);
    const bool is_complete = service.spec.mode == ServiceMode::kGlobalJob
                                 ? progress.desired == 0
                                 : progress.completed >= service.spec.total_completions;
    return is_complete || tally.failed == 0 ? Result<bool>(true) : failure;
  }
  if (tally.stable < tally.live)
    return std::max(tally.failed, tally.early_exits) < kMaxEarlyFailures ? Result<bool>(false) : failure;
  if (tally.failed > 0 && tally.live < count_replicas(store, service).desired) return failure;

  // A task that listens on nothing, and has no predecessor that did, may need minutes or never listen.
  if (ports.unreported_tasks > 0 || (ports.fault && ports.fault->is_suspect)) return false;
  // A task whose node is down still has the status that the node last reported.
  return !is_rollout_active(service) && count_replicas(store, service).running >= tally.live;
}

Command transition(const StackHistory& history, AtomicState state, std::string message, WallTime now) {
  Command command;
  command.time = now;
  command.atomic = {history.meta.id, history.atomic->id, state, std::move(message)};
  return command;
}

Command succeed_and_prune(const control::Context& context, const StackHistory& history) {
  Command command = transition(history, AtomicState::kSucceeded, "", context.now);
  command.author.deployment = history.atomic->id;
  for (const std::string& id : context.store.indexes.services_by_stack(history.meta.id))
    if (std::ranges::count(history.atomic->pruned, id) > 0) command.remove(Kind::kService, id);
  return command;
}

Command undo(const control::Context& context, const StackHistory& history, std::string cause) {
  const uint64_t base = history.atomic->base_revision;
  Result<Command> command = base == 0 || history.find(base)
                                ? control::roll_back_stack(context, history.meta.id, base)
                                : fail(Code::kNotFound, "the revision is no longer in the history");
  if (!command)
    return transition(history, AtomicState::kRollbackFailed,
                      cause + "; cannot roll back: " + command.error().message, context.now);
  command->atomic = {history.meta.id, history.atomic->id, AtomicState::kRolledBack, std::move(cause)};
  return std::move(*command);
}

}  // namespace

// Like has_settled(), for all services that the deployment has changed.
Result<bool> AtomicWatcher::has_stack_settled(const Store& store, const LeaderFacts& facts,
                                              const StackHistory& history, WallTime now) {
  const AtomicDeployment& atomic = *history.atomic;
  bool is_settled = true;
  for (const RecordedSpec& recorded : history.specs) {
    const auto service = control::find_service(store, recorded.spec.name);
    const Revision* origin = history.find(recorded.first_revision);
    if (!service || !origin || origin->number <= atomic.base_revision) continue;
    if (std::ranges::count(atomic.pruned, (*service)->meta.id) > 0) continue;
    const std::string name = "service " + recorded.spec.name;
    if (recorded.has_failed && origin->deployment == atomic.id) {
      const auto& update = (*service)->update;
      const std::string error = tally_tasks(store, **service, atomic.started, now).error;
      return fail(Code::kConflict, name + ": " + (update ? update->message : "its update failed") +
                                       (error.empty() ? "" : ": " + error));
    }
    if (recorded.last_revision != 0 || has_schedule((*service)->spec)) continue;
    if (const auto waits = deadlines_.check(store, **service, now); !waits)
      return fail(wrap(name, waits.error()));
    const auto settled = has_settled(store, facts, **service, atomic.started, now);
    if (!settled) return fail(wrap(name, settled.error()));
    is_settled &= *settled;
  }
  return is_settled;
}

bool AtomicWatcher::is_abandoned(const AtomicDeployment& atomic, WallTime now) {
  const WallTime since = settled_since_.try_emplace(atomic.id, now).first->second;
  return has_elapsed(now, std::max(since, atomic.last_request), kAbandonedDeploymentTimeout);
}

Command AtomicWatcher::next_command(const control::Context& context, const LeaderFacts& facts) {
  const Index::Ids& stacks = context.store.indexes.atomic_stacks.members();
  if (stacks.empty()) {
    settled_since_.clear();
    deadlines_.clear();
  }
  for (const std::string& stack : stacks) {
    const StackHistory& history = context.store.stacks.at(stack);
    const AtomicDeployment& atomic = *history.atomic;
    if (atomic.state == AtomicState::kFailed) return undo(context, history, atomic.message);

    const auto settled = has_stack_settled(context.store, facts, history, context.now);
    if (!settled) return undo(context, history, settled.error().message);
    if (!*settled)
      settled_since_.erase(atomic.id);
    else if (atomic.state == AtomicState::kWatching)
      return succeed_and_prune(context, history);
    else if (is_abandoned(atomic, context.now))
      return undo(context, history, "the client has gone before it sent the whole stack");
  }
  return {};
}

}  // namespace panal
