#include "swarm/stacks/judge.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/steps.h"
#include "swarm/stacks/task_progress.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/service_verdict.h"

namespace panal::stacks {

namespace {

using Stage = Evidence::Stage;
using Finding = Evidence::Finding;

// Whether the task has exited with code 0, although the swarm would replace it at once.
bool has_quit(const Service& service, const ClusterTask& task) {
  return task.status.state == TaskState::kComplete && !is_job(service.spec.mode) && !may_finish(service.spec);
}

const ClusterTask* find_last_exit(const Store& store, const Service& service, WallTime since) {
  const ClusterTask* last = nullptr;
  for (const std::string& id : store.indexes.tasks_by_service(service.meta.id)) {
    const ClusterTask* task = store.task(id);
    if ((has_task_failed(task) || has_quit(service, *task)) && task->status.time >= since &&
        (!last || last->meta.create_index < task->meta.create_index))
      last = task;
  }
  return last;
}

std::string describe_exit(const ClusterTask& task) {
  return has_task_failed(&task) ? task.status.error
                                : "a task exited with code 0, but is meant to keep running";
}

std::string name_for_user(const Store& store, const Service& service) {
  const auto history = store.stacks.find(stack_of(service.spec.labels));
  return history == store.stacks.end() ? service.spec.name
                                       : stacks::name_for_user(history->second, service.spec.name);
}

// Reads the evidence of a swarm service.
class TaskReader {
 public:
  TaskReader(const Store& store, const Service& service, const TaskReports& reports, WallTime since,
             WallTime now)
      : store_(store),
        service_(service),
        reports_(reports),
        now_(now),
        monitor_(clamped_duration(effective_update_config(service).monitor)),
        verdict_(judge_service(store, service, reports.ports, now)),
        workload_(verdict_.workload) {
    count_early_exits(since);
  }

  bool has_fault() const {
    return workload_.state == WorkloadState::kFailing || workload_.state == WorkloadState::kWaiting;
  }

  Evidence read() const {
    const std::string name = name_for_user(store_, service_);
    Evidence seen{name, "task", name == service_.spec.name ? "converged" : "running", workload_.desired};
    for (const SlotState& slot : verdict_.slots) {
      if (*seen.stages.insert(find_stage(slot)) == Stage::kFinished) seen.quit.task_id = slot.newest->meta.id;
      if (slot.running) seen.monitor_end = std::max(seen.monitor_end, slot.running->started_at + monitor_);
    }
    seen.quit.text =
        "its tasks have exited with code 0, whereas the previous ones kept running; a one-time command needs "
        "the mode replicated-job";
    seen.is_running = verdict_.running > verdict_.outdated;
    seen.ports = reports_.ports;
    if (!is_job(service_.spec.mode))
      seen.job = "waiting for it to finish; a server needs the restart condition any";
    seen.fault = find_fault();
    seen.wait = find_wait(seen);
    if (early_exits_ >= kMaxEarlyExits) {
      const ClusterTask* last = find_last_exit(store_, service_, WallTime{});
      seen.crash_loop = {"its tasks fail: " + describe_exit(*last), last->meta.id, kIsNotRunning};
    }

    if (is_job(service_.spec.mode)) {
      seen.success = "job complete";
      seen.desired = 0;  // The history may no longer have its tasks.
      seen.is_settled = workload_.state == WorkloadState::kStopped;
    } else if (service_.spec.mode == ServiceMode::kGlobal && verdict_.slots.empty()) {
      seen.success = "no tasks, because no node is eligible";
      seen.desired = 0;
      seen.is_settled = !has_eligible_node(store_, service_.spec.task);
    } else {
      const bool is_reported = reports_.ports.unreported_tasks == 0 && !reports_.has_unconfirmed_task;
      seen.is_settled = is_reported && !has_fault() && !is_rollout_active(service_);
    }
    return seen;
  }

 private:
  static constexpr std::string_view kIsNotRunning = " is not running";

  Stage find_stage(const SlotState& slot) const {
    const ClusterTask& task = slot.running ? *slot.running : *slot.newest;
    if (slot.fault || !is_current_task(service_, task)) return Stage::kNone;
    if (has_task_finished(task) && may_finish(service_.spec)) return Stage::kFinished;
    if (slot.is_resting) return Stage::kServing;  // It runs periodically, by means of its restart delay.
    if (!slot.running || !is_running_healthy(task)) return Stage::kNone;
    return has_elapsed(now_, task.started_at, monitor_) ? Stage::kServing : Stage::kStarted;
  }

  void count_early_exits(WallTime since) {
    std::map<std::string, uint64_t> quits_by_slot;
    for (const std::string& id : store_.indexes.tasks_by_service(service_.meta.id)) {
      const ClusterTask& task = *store_.task(id);
      if (!is_current_task(service_, task) || std::max(task.meta.created, task.started_at) < since) continue;
      keeps_exiting_ |= has_self_terminated(task) && task.attempt + 1 >= kMaxEarlyExits;
      if (has_task_failed(&task)) early_exits_ = std::max(early_exits_, task.failures + 1);
      if (!has_quit(service_, task) || ran_longer_than(task, monitor_.count())) continue;
      const uint64_t quits = ++quits_by_slot[task.slot == 0 ? task.node_id : std::to_string(task.slot)];
      // The history may be too short to hold them all.
      const uint64_t attempts = service_.meta.created >= since ? task.attempt + 1 : 0;
      early_exits_ = std::max({early_exits_, quits, attempts});
    }
  }

  std::optional<Finding> find_fault() const {
    if (verdict_.update.is_paused) {
      const ClusterTask* last = find_last_exit(store_, service_, service_.update->started);
      if (!last) return Finding{service_.update->message};
      return Finding{service_.update->message + ": " + describe_exit(*last), last->meta.id};
    }
    if (workload_.reason == WorkloadReason::kPaused) return Finding{workload_.message, workload_.task_id};
    for (const SlotState& slot : verdict_.slots) {
      const ClusterTask& task = *slot.newest;
      if (find_stage(slot) == Stage::kFinished || !is_current_task(service_, task)) continue;
      if (has_self_terminated(task) && !next_restart(service_.spec.task.restart, task))
        return Finding{has_task_failed(&task)
                           ? "a task has failed and will not be restarted: " + task.status.error
                       : has_task_finished(task) ? "a task has exited with code 0 and will not be restarted"
                                                 : "a task's container was stopped and will not be restarted",
                       task.meta.id, kIsNotRunning};
    }
    return std::nullopt;
  }

  Finding await(Awaiting awaiting, std::string text, WallTime time = {}) const {
    const char* predicate = awaiting == Awaiting::kPlacement ? " cannot be scheduled" : "";
    return {std::move(text), workload_.task_id, predicate, awaiting, time};
  }

  std::optional<Finding> find_placement_wait() const {
    const auto lacks_place = [](WaitReason reason) {
      return reason != WaitReason::kNone && reason != WaitReason::kVolume &&
             reason != WaitReason::kPreviousTask;
    };
    std::optional<Finding> wait;
    // With the order stop-first, the leader creates no task that it cannot place.
    if (is_rollout_active(service_) && lacks_place(service_.update->wait.reason))
      wait = await(Awaiting::kPlacement, service_.update->wait.message, service_.meta.updated + monitor_);
    for (const SlotState& slot : verdict_.slots)
      if (const TaskStatus& status = slot.newest->status;
          should_run(*slot.newest) && status.state < TaskState::kStarting && lacks_place(status.wait_reason))
        wait = await(Awaiting::kPlacement, status.error.empty() ? status.message : status.error, status.time);
    return wait;
  }

  // The first row that applies decides.
  std::optional<Finding> find_wait(const Evidence& seen) const {
    using enum Awaiting;
    const std::string state =
        !workload_.message.empty()
            ? workload_.message
            : fmt::format("{} of {} tasks running{}", workload_.working, workload_.desired,
                          is_rollout_active(service_) ? ", updating" : "");
    const auto is_stopping = [this](const ClusterTask* task) { return is_in_stop_grace(*task, now_); };
    const bool is_room_being_made =
        has_fault() && std::ranges::any_of(find_departing_tasks(store_), is_stopping);
    const bool have_all_started =
        !seen.stages.contains(Stage::kNone) && !has_fault() && seen.stages.size() >= workload_.desired;
    const bool is_recovering = verdict_.running >= workload_.desired && verdict_.outdated == 0 &&
                               workload_.state == WorkloadState::kFailing;
    if (reports_.has_unconfirmed_task) return await(kEvidence, kUnconfirmedTaskMessage);
    if (keeps_exiting_ && !have_all_started) return await(kRecovery, "its tasks keep exiting");
    if (has_task_in_progress(store_, service_, now_) || is_room_being_made) return await(kProgress, state);
    if (std::optional<Finding> wait = find_placement_wait()) return wait;
    if (has_fault()) return await(is_recovering ? kProgress : kRecovery, state);
    if (have_all_started && seen.stages.contains(Stage::kStarted))
      return keeps_exiting_ ? std::optional(await(kEvidence, "verifying that the tasks are stable"))
                            : std::nullopt;
    if (reports_.ports.unreported_tasks > 0)
      return await(kEvidence, "a node has not reported the ports of its task");
    return await(kProgress, state);  // The verdict gives a start that takes too long a fault.
  }

  const Store& store_;
  const Service& service_;
  const TaskReports& reports_;
  const WallTime now_;
  const Duration monitor_;
  const ServiceVerdict verdict_;
  const WorkloadVerdict& workload_;
  uint64_t early_exits_ = 0;    // the most consecutive failures or early exits in one slot
  bool keeps_exiting_ = false;  // The starts of further tasks are no progress.
};

}  // namespace

TaskReports read_reports(const Store& store, const LeaderFacts& facts, const Service& service, WallTime now) {
  return {judge_service_ports(store, facts, service, now),
          find_unconfirmed_task(store, facts.reported, service) != nullptr};
}

std::set<std::string> find_awaited_completions(const StackHistory& history) {
  std::set<std::string> names;
  const auto add = [&names](const std::vector<StepDependency>& dependencies) {
    for (const StepDependency& dependency : dependencies)
      if (dependency.must_complete) names.insert(dependency.service);
  };
  for (const RecordedSpec& recorded : history.specs)
    if (recorded.last_revision == 0) add(recorded.dependencies);
  if (const StackDeployment* active = history.active_deployment(); active && !active->undo)
    for (const DeploymentStep& step : active->plan.steps) add(step.dependencies);
  return names;
}

Goal choose_goal(const Store& store, const Service& service, const std::set<std::string>& must_complete) {
  if (is_job(service.spec.mode)) return Goal::kFinish;
  if (!may_finish(service.spec)) return Goal::kServe;
  if (must_complete.contains(service.spec.name)) return Goal::kFinish;
  const ReleaseEvidence* last = find_last_evidence(store, service);
  return !last ? Goal::kServeOrFinish : last->has_finished ? Goal::kFinish : Goal::kServe;
}

// The first row that applies decides.
Judgment judge(const Evidence& seen, Goal goal) {
  using enum Judgment::Verdict;
  const auto conclude = [&seen](Judgment::Verdict verdict, const Finding& finding) {
    const std::string message =
        fmt::format("service {}{}: {}", seen.service, finding.predicate, finding.text);
    return Judgment{
        verdict, finding.text, {message, seen.service, finding.task_id}, finding.awaiting, finding.time};
  };
  const uint64_t finished = seen.stages.count(Stage::kFinished);
  const uint64_t sufficient = finished + (goal == Goal::kFinish ? 0 : seen.stages.count(Stage::kServing)) +
                              (goal == Goal::kStart ? seen.stages.count(Stage::kStarted) : 0);
  // A closed port counts if a route needs it, or if more than a slow start suggests that it stays closed.
  const std::optional<PortFault>& port = seen.ports.fault;
  const bool lacks_port = port && (port->is_suspect || !seen.ports.routes.empty());
  const Finding closed{port ? describe_port_fault(*port, seen.noun) : "", seen.ports.task_id, "",
                       Awaiting::kEvidence};

  if (seen.fault) return conclude(kFailed, *seen.fault);
  if (seen.ports.is_failing()) return conclude(kFailed, closed);
  if (goal == Goal::kServe && finished > 0) return conclude(kFailed, seen.quit);
  if (sufficient >= seen.desired && seen.is_settled && !lacks_port)
    return {.verdict = kVerified,
            .status = std::string(seen.success),
            .has_finished = finished > 0 && !seen.is_running};
  if (seen.crash_loop) return conclude(kFailed, *seen.crash_loop);
  if (goal == Goal::kFinish && seen.is_running)
    return conclude(kOpen, {std::string(seen.job), "", "", Awaiting::kJob});
  if (lacks_port) return conclude(kOpen, closed);
  if (seen.wait) return conclude(kOpen, *seen.wait);
  return conclude(kOpen, {fmt::format("verifying that the {}s are stable", seen.noun), "", "",
                          Awaiting::kMonitor, seen.monitor_end});
}

Judgment judge(const Store& store, const Service& service, TaskReports reports, Goal goal, WallTime since,
               WallTime now) {
  if (has_schedule(service.spec)) return {.verdict = Judgment::Verdict::kVerified, .status = "scheduled"};
  const bool is_a_job = is_job(service.spec.mode);
  if (is_run_withheld(service) || (is_a_job && service.last_run == WallTime{}))
    return {.verdict = Judgment::Verdict::kVerified, .status = "not run again"};
  if (is_a_job) goal = Goal::kFinish;
  if (goal == Goal::kStart || goal == Goal::kFinish) reports.ports = {};

  const TaskReader tasks(store, service, reports, since, now);
  Judgment judgment = judge(tasks.read(), goal);
  if (!judgment.is_verified()) judgment.failure.service = service.spec.name;
  judgment.has_finished |= is_a_job && judgment.is_verified();
  judgment.is_down = judgment.has_failed() || (judgment.is_open() && tasks.has_fault());
  return judgment;
}

DeploymentFailure describe_service_failure(const Store& store, const Service& service,
                                           const std::string& reason, WallTime since) {
  DeploymentFailure failure{"service " + name_for_user(store, service) + ": " + reason, service.spec.name};
  if (const ClusterTask* last = find_last_exit(store, service, since)) {
    failure.task_id = last->meta.id;
    failure.message += ": " + describe_exit(*last);
  }
  return failure;
}

}  // namespace panal::stacks
