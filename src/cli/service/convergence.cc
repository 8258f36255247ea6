#include "cli/service/convergence.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "cli/service/outcome.h"

namespace panal::cli {

namespace {

// A final state counts once this many consecutive polls have seen it. The delay gives the orchestrator time
// to react to a change.
constexpr int kFinalPolls = 5;
// The daemon reports a crash loop until the task that follows it has run for at most this long.
constexpr Duration kCrashLoopRecovery = 5min;
// The state of a service is unknown during an election, and until the nodes have reported to the new leader.
constexpr Duration kUnknownStateWarningDelay = 10s, kUnknownStateTimeout = 2min;

// While all tasks run, each of these reasons means that their predecessors have kept failing.
bool reports_crash_loop(const std::optional<WorkloadVerdict>& verdict) {
  return verdict && verdict->state == WorkloadState::kFailing &&
         (verdict->reason == WorkloadReason::kCrashLoop || verdict->reason == WorkloadReason::kUnhealthy ||
          verdict->reason == WorkloadReason::kNotStarted);
}

// Returns the newest task of each slot, or of each node for a global service.
std::vector<const client::TaskInfo*> newest_task_per_slot(const std::vector<client::TaskInfo>& tasks) {
  std::map<std::pair<int64_t, std::string>, const client::TaskInfo*> by_slot;
  for (const client::TaskInfo& task : tasks) {
    // The tasks of a global service all have slot 0.
    const client::TaskInfo*& newest = by_slot[{task.slot, task.slot == 0 ? task.node_id : ""}];
    if (!newest || task.created > newest->created) newest = &task;
  }
  std::vector<const client::TaskInfo*> out;
  out.reserve(by_slot.size());
  for (const auto& [slot, task] : by_slot) out.push_back(task);
  return out;
}

ServiceProgress measure_job_progress(const ServiceSnapshot& snapshot) {
  const client::ServiceInfo& service = snapshot.service;
  const auto is_completed = [&](const client::TaskInfo& task) {
    return task.job_iteration == service.job_iteration && task.state == client::TaskInfo::State::kComplete;
  };
  ServiceProgress out{.is_job = true};
  out.running = static_cast<size_t>(std::ranges::count_if(snapshot.tasks, is_completed));
  out.desired = service.is_global() ? snapshot.active_nodes : static_cast<size_t>(service.slot_count());
  if (const client::TaskInfo* failed = latest_failed_task(snapshot.tasks)) out.exit_code = failed->exit_code;
  out.headline = fmt::format("job progress: {} out of {} complete", out.running, out.desired);
  return out;
}

ServiceProgress measure_service_progress(const ServiceSnapshot& snapshot, WaitRules rules) {
  using State = client::TaskInfo::State;
  const client::ServiceInfo& service = snapshot.service;
  const std::vector<const client::TaskInfo*> newest = newest_task_per_slot(snapshot.tasks);
  if (service.is_global() && newest.empty())  // The orchestrator has not created tasks yet.
    return {.headline = "overall progress: waiting for new tasks", .desired = 1, .has_no_tasks = true};

  // For a global service, the orchestrator determines the desired count by the tasks that it creates.
  const auto should_run = [](const client::TaskInfo* task) { return task->desired_state == State::kRunning; };
  // Unlike the Docker CLI, --wait also counts the nodes whose task has failed or waits for its restart.
  const auto is_desired = [&](const client::TaskInfo* task) {
    return should_run(task) ||
           (rules != WaitRules::kDocker && (task->desired_state == State::kReady || task->has_failed()));
  };
  ServiceProgress out;
  out.desired = static_cast<size_t>(service.is_global() ? std::ranges::count_if(newest, is_desired)
                                                        : service.slot_count());
  for (const client::TaskInfo* task : newest) {
    // A replacement has the desired state "ready" until it may start. It gets a row but does not count yet.
    if (!should_run(task) && task->desired_state != State::kReady) continue;
    const bool is_running = task->state == State::kRunning;
    if (is_running && should_run(task)) {
      out.running_ids.insert(task->id);
      out.last_start = std::max({out.last_start, task->created, task->state_changed.value_or(task->created)});
    }
    if (!is_running && !task->error.empty()) out.error = task->error;
    if (out.desired <= kMaxProgressRows && out.rows.size() < kMaxProgressRows) out.rows.push_back(*task);
  }
  out.running = out.running_ids.size();
  out.headline = fmt::format("overall progress: {} out of {} tasks", out.running, out.desired);
  return out;
}

void fail_wait(WaitStatus& status, std::string error) {
  status.phase = WaitPhase::kFailed;
  status.error = std::move(error);
}

}  // namespace

bool reports_unknown_state(const std::optional<WorkloadVerdict>& verdict) {
  return verdict && verdict->state == WorkloadState::kUnknown;
}

std::string closed_port_message(const std::optional<WorkloadVerdict>& verdict) {
  if (!verdict) return "";
  return verdict->reason == WorkloadReason::kPortClosed || verdict->reason == WorkloadReason::kPaused
             ? verdict->message
             : "";
}

WaitStatus ConvergenceTracker::observe(const ServiceSnapshot& snapshot, MonoTime now) {
  WaitStatus status{.progress = snapshot.service.is_job()
                                    ? measure_job_progress(snapshot)
                                    : measure_service_progress(snapshot, policy_.rules)};
  if (!reports_unknown_state(snapshot.verdict)) unknown_since_.reset();
  if (is_between_runs(snapshot, status.progress)) {
    (void)stall_detector_.observe(snapshot, /*is_complete=*/true, now);
    status.phase = WaitPhase::kConverged;
  } else {
    has_finished_run_ = false;
    evaluate(snapshot, now, status);
  }
  status.can_reopen = has_converged_ = status.phase == WaitPhase::kConverged;
  if (!status.is_over()) detect_final_state(snapshot, status);
  if (status.phase == WaitPhase::kConverged) {
    const std::string warning = describe_volume_warnings(snapshot.service, snapshot.tasks);
    if (!warning.empty() && warning != volume_warning_) status.warning = volume_warning_ = warning;
  }
  if (status.phase != WaitPhase::kIncomplete || policy_.rules != WaitRules::kCompose) return status;
  const std::optional<client::TaskInfo> pending = find_unschedulable_task(snapshot);
  if (pending && pending_reasons_.insert(pending->error).second)
    status.warning = "service " + snapshot.service.name + " is pending: " + pending->error;
  return status;
}

// A task that exits with code 0 after the service has converged has done its work, and the next run may be
// hours away. The service stays converged while its other tasks run.
bool ConvergenceTracker::is_between_runs(const ServiceSnapshot& snapshot, const ServiceProgress& progress) {
  if (!has_converged_) return false;
  for (const client::TaskInfo& task : snapshot.tasks)
    if (task.state == client::TaskInfo::State::kComplete && verified_ids_.erase(task.id) > 0)
      has_finished_run_ = true;
  return has_finished_run_ && std::ranges::includes(progress.running_ids, verified_ids_);
}

void ConvergenceTracker::evaluate(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status) {
  using UpdateState = client::ServiceInfo::UpdateState;
  const client::ServiceInfo& service = snapshot.service;
  const ServiceProgress& progress = status.progress;
  const UpdateState state = service.update_state;
  if (state == UpdateState::kPaused || state == UpdateState::kRollbackPaused)
    return fail_wait(
        status, fmt::format("service {} paused: {}", state == UpdateState::kPaused ? "update" : "rollback",
                            service.update_message));
  if (state == UpdateState::kRollbackCompleted && policy_.rules == WaitRules::kCompose && !progress.is_job) {
    status.phase = WaitPhase::kRolledBack;
    return;
  }

  // One more failure confirms a crash loop, whose next attempts may be minutes apart.
  if (is_in_crash_loop_)
    for (const client::TaskInfo& task : snapshot.tasks)
      if (task.has_failed() && verified_ids_.contains(task.id))
        return fail_wait(status, "service " + service.name + " is not running: " + task.error);

  // With a short restart delay, a task can fail and be replaced between two polls.
  const bool was_replaced =
      policy_.rules != WaitRules::kDocker && complete_since_ && progress.running_ids != verified_ids_;
  const bool is_complete = progress.is_complete() && !was_replaced;
  const Stall stall = stall_detector_.observe(snapshot, is_complete, now);
  const bool is_update_finished = state == UpdateState::kNone || state == UpdateState::kCompleted ||
                                  state == UpdateState::kRollbackCompleted;
  const bool must_still_exit = policy_.goal == WaitGoal::kExited && !progress.is_job && progress.desired > 0;
  if (is_complete && is_update_finished && !snapshot.is_held && !must_still_exit) {
    if (!progress.is_job) return verify(snapshot, now, status);
    status.phase = WaitPhase::kJobComplete;
    return;
  }

  status.has_lost_task = complete_since_.has_value();
  complete_since_.reset();
  if (stall.reason.empty()) return;
  if (progress.has_no_tasks)
    status.phase = WaitPhase::kNoEligibleNode;
  else
    fail_wait(status, fmt::format("service {} {}: {}", service.name,
                                  stall.lacks_node ? "cannot be scheduled" : "is not running", stall.reason));
}

// All tasks are running.
void ConvergenceTracker::verify(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status) {
  const client::ServiceInfo& service = snapshot.service;
  if (!complete_since_) {
    complete_since_ = now;
    verified_ids_ = status.progress.running_ids;
  }
  Duration stable_for = now - *complete_since_;
  if (snapshot.leader_time)
    stable_for = std::max<Duration>(stable_for, *snapshot.leader_time - status.progress.last_start);
  const bool is_monitored = policy_.goal == WaitGoal::kStable || policy_.goal == WaitGoal::kServing;
  is_in_crash_loop_ = is_monitored && reports_crash_loop(snapshot.verdict);
  const Duration period =
      std::max(service.update_monitor(), is_in_crash_loop_ ? kCrashLoopRecovery : Duration());
  if (is_monitored && stable_for < period) {
    status.phase = WaitPhase::kVerifying;
    status.remaining = period - stable_for;
    if (is_in_crash_loop_ && !std::exchange(has_explained_crash_loop_, true))
      status.warning = "waiting for service " + service.name + " to recover: " + snapshot.verdict->message;
    return;
  }

  const std::string closed_port =
      policy_.goal == WaitGoal::kServing ? closed_port_message(snapshot.verdict) : "";
  if (service.update_state == client::ServiceInfo::UpdateState::kRollbackCompleted &&
      !policy_.expects_rollback) {
    status.phase = WaitPhase::kRolledBack;
  } else if (policy_.goal == WaitGoal::kServing && reports_unknown_state(snapshot.verdict)) {
    await_verdict(snapshot, now, status);
  } else if (closed_port.empty()) {
    status.phase = WaitPhase::kConverged;
  } else if (snapshot.verdict->state == WorkloadState::kFailing) {
    fail_wait(status, "service " + service.name + " is not reachable: " + closed_port);
  } else {
    status.phase = WaitPhase::kPortClosed;
    if (!has_explained_port_) status.warning = "waiting for service " + service.name + ": " + closed_port;
    has_explained_port_ = true;
  }
}

void ConvergenceTracker::await_verdict(const ServiceSnapshot& snapshot, MonoTime now, WaitStatus& status) {
  if (!unknown_since_) unknown_since_ = now;
  const Duration unknown_for = now - *unknown_since_;
  const std::string& name = snapshot.service.name;
  const std::string& cause = snapshot.verdict->message;
  if (unknown_for >= kUnknownStateTimeout)
    return fail_wait(status, "cannot verify that service " + name + " is reachable: " + cause);
  status.phase = WaitPhase::kPortClosed;
  if (unknown_for >= kUnknownStateWarningDelay && !std::exchange(has_explained_unknown_, true))
    status.warning = "waiting for service " + name + ": " + cause;
}

// The wait also ends if the service cannot progress, such as when its tasks will not restart.
void ConvergenceTracker::detect_final_state(const ServiceSnapshot& snapshot, WaitStatus& status) {
  const client::ServiceInfo& service = snapshot.service;
  const std::optional<Result<>> outcome = final_outcome(service, snapshot.tasks);
  const bool has_no_eligible_node = policy_.rules == WaitRules::kCompose && status.progress.has_no_tasks &&
                                    service.has_task_counts && service.desired_tasks == 0;
  final_polls_ = outcome || has_no_eligible_node ? final_polls_ + 1 : 0;
  if (final_polls_ < kFinalPolls) return;
  if (outcome && !outcome->has_value())
    fail_wait(status, "service " + service.name + " is not running: " + outcome->error().message);
  else
    status.phase = outcome ? WaitPhase::kConverged : WaitPhase::kNoEligibleNode;
}

}  // namespace panal::cli
