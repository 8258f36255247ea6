#include "swarm/stacks/judge.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/check.h"
#include "model/cluster_state.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/stacks/steps.h"
#include "swarm/stacks/task_progress.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/service_verdict.h"

namespace panal::stacks {

namespace {

// A new service may exit a few times while a service that it needs is starting.
constexpr uint64_t kMaxEarlyFailures = 3;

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

class ServiceTrial {
 public:
  ServiceTrial(const Store& store, const Service& service, const TaskReports& reports, Goal goal,
               WallTime since, WallTime now)
      : store_(store),
        service_(service),
        goal_(goal),
        reports_{goal == Goal::kStart || goal == Goal::kFinish ? ServicePorts{} : reports.ports,
                 reports.has_unconfirmed_task},
        since_(since),
        now_(now),
        monitor_(clamped_duration(effective_update_config(service).monitor)),
        verdict_(judge_service(store, service, reports_.ports, now)),
        workload_(verdict_.workload) {
    for (const SlotState& slot : verdict_.slots) ++slots_[find_evidence(slot)];
    count_early_exits();
  }

  Judgment judge() const {
    Judgment judgment = find_certain_failure().value_or(Judgment{});
    if (!judgment.has_failed()) judgment = has_evidence() ? verified() : describe_wait();
    const bool has_fault =
        workload_.state == WorkloadState::kFailing || workload_.state == WorkloadState::kWaiting;
    judgment.is_down = judgment.has_failed() || (judgment.is_open() && has_fault);
    return judgment;
  }

 private:
  // What the current spec has shown in one slot.
  enum class Evidence { kNone, kStarted, kServing, kFinished };

  Evidence find_evidence(const SlotState& slot) const {
    const ClusterTask& task = slot.running ? *slot.running : *slot.newest;
    if (slot.fault || !is_current_task(service_, task)) return Evidence::kNone;
    if (has_task_finished(task) && may_finish(service_.spec)) return Evidence::kFinished;
    if (slot.is_resting) return Evidence::kServing;  // It runs periodically, by means of its restart delay.
    if (!slot.running || !is_running_healthy(task)) return Evidence::kNone;
    return has_elapsed(now_, task.started_at, monitor_) ? Evidence::kServing : Evidence::kStarted;
  }

  uint64_t count(Evidence evidence) const { return slots_.contains(evidence) ? slots_.at(evidence) : 0; }

  uint64_t count_sufficient_slots() const {
    switch (goal_) {
      case Goal::kStart:
        return count(Evidence::kStarted) + count(Evidence::kServing) + count(Evidence::kFinished);
      case Goal::kServe:
        return count(Evidence::kServing);
      case Goal::kFinish:
        return count(Evidence::kFinished);
      case Goal::kServeOrFinish:
        return count(Evidence::kServing) + count(Evidence::kFinished);
    }
    return 0;
  }

  void count_early_exits() {
    std::map<std::string, uint64_t> quits_by_slot;
    for (const std::string& id : store_.indexes.tasks_by_service(service_.meta.id)) {
      const ClusterTask& task = *store_.task(id);
      if (!is_current_task(service_, task) || std::max(task.meta.created, task.started_at) < since_) continue;
      const bool is_early = has_quit(service_, task) && !ran_longer_than(task, monitor_.count());
      keeps_exiting_ |= has_self_terminated(task) && task.attempt + 1 >= kMaxEarlyFailures;
      if (has_task_failed(&task)) early_exits_ = std::max(early_exits_, task.failures + 1);
      if (!is_early) continue;
      const uint64_t quits = ++quits_by_slot[task.slot == 0 ? task.node_id : std::to_string(task.slot)];
      // The history may be too short to hold them all.
      const uint64_t attempts = service_.meta.created >= since_ ? task.attempt + 1 : 0;
      early_exits_ = std::max({early_exits_, quits, attempts});
    }
  }

  // A closed port counts if a route needs it, or if more than a slow start suggests that it stays closed.
  bool lacks_required_port() const {
    const ServicePorts& ports = reports_.ports;
    return ports.fault && (ports.fault->is_suspect || !ports.routes.empty());
  }

  bool has_no_eligible_node() const {
    return service_.spec.mode == ServiceMode::kGlobal && verdict_.slots.empty() &&
           !has_eligible_node(store_, service_.spec.task);
  }

  // ---- Failed

  Judgment failed(DeploymentFailure failure) const {
    return {.verdict = Judgment::Verdict::kFailed, .status = "failed", .failure = std::move(failure)};
  }
  DeploymentFailure because(const std::string& reason, const std::string& task_id = "") const {
    return {"service " + workload_.name + ": " + reason, workload_.name, task_id};
  }
  Judgment failed_to_run(const std::string& reason, const std::string& task_id = "") const {
    return failed(
        {fmt::format("service {} is not running: {}", workload_.name, reason), workload_.name, task_id});
  }

  std::optional<Judgment> find_certain_failure() const {
    if (verdict_.update.is_paused)
      return failed(
          describe_service_failure(store_, service_, service_.update->message, service_.update->started));
    if (reports_.ports.is_failing())
      return failed(because(describe_port_fault(*reports_.ports.fault, "task"), reports_.ports.task_id));
    if (workload_.reason == WorkloadReason::kPaused)
      return failed(because(workload_.message, workload_.task_id));

    for (const SlotState& slot : verdict_.slots) {
      const ClusterTask& task = *slot.newest;
      if (find_evidence(slot) == Evidence::kFinished) {
        if (goal_ != Goal::kServe) continue;
        return failed(
            because("its tasks have exited with code 0, whereas the previous ones kept running; a one-time "
                    "command needs the mode replicated-job",
                    task.meta.id));
      }
      if (is_current_task(service_, task) && has_self_terminated(task) &&
          !next_restart(service_.spec.task.restart, task))
        return failed_to_run(
            has_task_failed(&task)    ? "a task has failed and will not be restarted: " + task.status.error
            : has_task_finished(task) ? "a task has exited with code 0 and will not be restarted"
                                      : "a task's container was stopped and will not be restarted",
            task.meta.id);
    }
    if (early_exits_ < kMaxEarlyFailures || has_evidence()) return std::nullopt;
    const ClusterTask* last = find_last_exit(store_, service_, WallTime{});
    return failed_to_run("its tasks fail: " + describe_exit(*last), last->meta.id);
  }

  // ---- Verified

  bool has_evidence() const {
    if (is_job(service_.spec.mode)) return workload_.state == WorkloadState::kStopped;
    if (has_no_eligible_node()) return true;
    const bool is_sound =
        workload_.state != WorkloadState::kFailing && workload_.state != WorkloadState::kWaiting;
    const bool is_reported = reports_.ports.unreported_tasks == 0 && !reports_.has_unconfirmed_task;
    const bool has_slots = service_.spec.mode != ServiceMode::kGlobal || !verdict_.slots.empty();
    return is_sound && has_slots && count_sufficient_slots() >= workload_.desired &&
           !is_rollout_active(service_) && is_reported && !lacks_required_port();
  }

  Judgment verified() const {
    const bool is_a_job = is_job(service_.spec.mode);
    return {.verdict = Judgment::Verdict::kVerified,
            .status = is_a_job                 ? "job complete"
                      : has_no_eligible_node() ? "no tasks, because no node is eligible"
                                               : "converged",
            .has_finished = is_a_job || (count(Evidence::kFinished) > 0 && verdict_.running == 0)};
  }

  // ---- Open

  Judgment open(Awaiting awaiting, const std::string& status, WallTime time = {}) const {
    return {
        .status = status, .failure = because(status, workload_.task_id), .awaiting = awaiting, .time = time};
  }

  std::optional<Judgment> find_placement_wait() const {
    const auto lacks_place = [](WaitReason reason) {
      return reason != WaitReason::kNone && reason != WaitReason::kVolume &&
             reason != WaitReason::kPreviousTask;
    };
    std::optional<Judgment> wait;
    // With the order stop-first, the leader creates no task that it cannot place.
    if (is_rollout_active(service_) && lacks_place(service_.update->wait.reason))
      wait = open(Awaiting::kPlacement, service_.update->wait.message, service_.meta.updated + monitor_);
    for (const SlotState& slot : verdict_.slots)
      if (const TaskStatus& status = slot.newest->status;
          should_run(*slot.newest) && status.state < TaskState::kStarting && lacks_place(status.wait_reason))
        wait = open(Awaiting::kPlacement, status.error.empty() ? status.message : status.error, status.time);
    if (wait)
      wait->failure.message = fmt::format("service {} cannot be scheduled: {}", workload_.name, wait->status);
    return wait;
  }

  bool is_room_being_made() const {
    const auto is_stopping = [this](const ClusterTask* task) { return is_in_stop_grace(*task, now_); };
    return std::ranges::any_of(find_departing_tasks(store_), is_stopping);
  }

  std::string describe_state() const {
    if (!workload_.message.empty()) return workload_.message;
    return fmt::format("{} of {} tasks running{}", workload_.working, workload_.desired,
                       is_rollout_active(service_) ? ", updating" : "");
  }

  WallTime find_monitor_end() const {
    WallTime end;
    for (const SlotState& slot : verdict_.slots)
      if (slot.running) end = std::max(end, slot.running->started_at + monitor_);
    return end;
  }

  // The first row that applies decides.
  Judgment describe_wait() const {
    const bool has_fault =
        workload_.state == WorkloadState::kFailing || workload_.state == WorkloadState::kWaiting;
    const bool have_all_started =
        count(Evidence::kNone) == 0 && !has_fault && verdict_.slots.size() >= workload_.desired;
    const bool is_recovering = verdict_.running >= workload_.desired && verdict_.outdated == 0 &&
                               workload_.state == WorkloadState::kFailing;
    if (goal_ == Goal::kFinish && verdict_.running > verdict_.outdated)
      return open(Awaiting::kJob, is_job(service_.spec.mode)
                                      ? "job running"
                                      : "waiting for it to finish; a server needs the restart condition any");
    if (lacks_required_port())
      return open(Awaiting::kEvidence, describe_port_fault(*reports_.ports.fault, "task"));
    if (reports_.has_unconfirmed_task) return open(Awaiting::kEvidence, kUnconfirmedTaskMessage);
    if (keeps_exiting_ && !have_all_started) return open(Awaiting::kRecovery, "its tasks keep exiting");
    if (has_task_in_progress(store_, service_, now_) || (has_fault && is_room_being_made()))
      return open(Awaiting::kProgress, describe_state());
    if (std::optional<Judgment> wait = find_placement_wait()) return *wait;
    if (has_fault) return open(is_recovering ? Awaiting::kProgress : Awaiting::kRecovery, describe_state());
    if (have_all_started && count(Evidence::kStarted) > 0)
      return open(keeps_exiting_ ? Awaiting::kEvidence : Awaiting::kMonitor,
                  "verifying that the tasks are stable", find_monitor_end());
    if (reports_.ports.unreported_tasks > 0)
      return open(Awaiting::kEvidence, "a node has not reported the ports of its task");
    // The verdict gives a start that takes too long a fault.
    return open(Awaiting::kProgress, describe_state());
  }

  const Store& store_;
  const Service& service_;
  const Goal goal_;
  const TaskReports reports_;
  const WallTime since_, now_;
  const Duration monitor_;
  const ServiceVerdict verdict_;
  const WorkloadVerdict& workload_;
  std::map<Evidence, uint64_t> slots_;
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

Judgment judge(const Store& store, const Service& service, const TaskReports& reports, Goal goal,
               WallTime since, WallTime now) {
  if (has_schedule(service.spec)) return {.verdict = Judgment::Verdict::kVerified, .status = "scheduled"};
  if (is_run_withheld(service) || (is_job(service.spec.mode) && service.last_run == WallTime{}))
    return {.verdict = Judgment::Verdict::kVerified, .status = "not run again"};
  if (is_job(service.spec.mode)) goal = Goal::kFinish;
  Judgment judgment = ServiceTrial(store, service, reports, goal, since, now).judge();
  CHECK(judgment.is_verified() == judgment.failure.message.empty());
  return judgment;
}

DeploymentFailure describe_service_failure(const Store& store, const Service& service,
                                           const std::string& reason, WallTime since) {
  DeploymentFailure failure{"service " + service.spec.name + ": " + reason, service.spec.name};
  if (const ClusterTask* last = find_last_exit(store, service, since)) {
    failure.task_id = last->meta.id;
    failure.message += ": " + describe_exit(*last);
  }
  return failure;
}

}  // namespace panal::stacks
