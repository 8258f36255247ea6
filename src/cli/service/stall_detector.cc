#include "cli/service/stall_detector.h"

#include <fmt/core.h>

#include <algorithm>

#include "cli/service/outcome.h"

namespace panal::cli {

namespace {

constexpr size_t kMaxNewFailures = 3;  // since the wait began
// Polls may miss the moment at which a task has outlasted the monitor period by less than this.
constexpr Duration kMonitorMargin = 1s;
constexpr const char* kEarlyExitReason =
    "its tasks keep exiting with code 0; for a command that is meant to end, use a job or the restart "
    "condition on-failure";
constexpr Duration kDefaultStopGracePeriod = 10s;

// Whether the task should run but has not reached its goal, which is to run or, for a job, to finish.
bool is_on_its_way(const client::TaskInfo& task, bool is_job) {
  using State = client::TaskInfo::State;
  const bool should_run = task.desired_state == State::kRunning || task.desired_state == State::kReady ||
                          task.desired_state == State::kComplete;
  return should_run && !task.is_terminal() && (task.state != State::kRunning || is_job);
}

std::string latest_task_error(const std::vector<client::TaskInfo>& tasks) {
  const client::TaskInfo* latest = latest_failed_task(tasks);
  return latest && !latest->error.empty()
             ? latest->error
             : "its tasks did not start; use `panal service ps` to see their state";
}

// Returns how long a service may make no progress before the wait gives up. A replacement may wait for the
// old task to stop and for the monitor period of the previous batch.
Duration stall_timeout(const client::ServiceInfo& service) {
  const std::optional<int64_t>& grace_period = service.typed_spec.task.container.stop_grace_period;
  return service.update_monitor() + (grace_period ? Duration(*grace_period) : kDefaultStopGracePeriod);
}

// Returns how much longer than stall_timeout() the daemon may report one reason.
Duration extra_wait_for(WorkloadReason reason) {
  switch (reason) {
    case WorkloadReason::kNoNode:
    case WorkloadReason::kAddress:
    case WorkloadReason::kDevice:
      return 1min;  // A task of another service may be stopping.
    case WorkloadReason::kVolume:
      return 15min;  // Not every step of a copy reports its progress.
    default:
      return 5min;  // A node may be restarting.
  }
}

// A node fails a task by itself if its pull stalls or its health check does not pass.
bool is_pulling_or_checking_health(const client::TaskInfo& task) {
  return task.state == client::TaskInfo::State::kPreparing ||
         task.state == client::TaskInfo::State::kStarting;
}

bool is_update_running(const client::ServiceInfo& service) {
  using UpdateState = client::ServiceInfo::UpdateState;
  return service.update_state == UpdateState::kUpdating ||
         service.update_state == UpdateState::kRollbackStarted;
}

}  // namespace

std::optional<client::TaskInfo> find_unschedulable_task(const ServiceSnapshot& snapshot) {
  if (std::string obstacle = update_obstacle(snapshot.service); !obstacle.empty())
    return client::TaskInfo{.error = std::move(obstacle),
                            .scheduling_failure = client::TaskInfo::SchedulingFailure::kTransient};
  for (const client::TaskInfo& task : snapshot.tasks)
    if (task.is_unschedulable() && is_on_its_way(task, snapshot.service.is_job())) return task;
  return std::nullopt;
}

// A service whose tasks succeed within the monitor period is restarted forever, and never converges.
bool StallDetector::is_early_exit(const client::ServiceInfo& service, const client::TaskInfo& task) const {
  if (task.state != client::TaskInfo::State::kComplete || !service.always_restarts()) return false;
  const auto start = start_times_.find(task.id);
  return start == start_times_.end() ||
         task.state_changed.value_or(start->second) - start->second - kMonitorMargin <
             service.update_monitor();
}

bool StallDetector::keeps_failing(const ServiceSnapshot& snapshot) {
  std::set<std::string> failed;
  for (const client::TaskInfo& task : snapshot.tasks) {
    if (task.state == client::TaskInfo::State::kRunning)
      start_times_.try_emplace(task.id, task.state_changed.value_or(task.created));
    if (task.has_failed() || is_early_exit(snapshot.service, task)) failed.insert(task.id);
  }
  if (!initial_failures_) initial_failures_ = failed;
  // A rolling update applies its own failure action.
  if (is_update_running(snapshot.service)) {
    new_failures_.clear();
    return false;
  }
  for (const client::TaskInfo& task : snapshot.tasks)
    if (failed.contains(task.id) && !initial_failures_->contains(task.id) &&
        new_failures_.insert(task.id).second)
      is_exiting_early_ = !task.has_failed();
  return new_failures_.size() >= kMaxNewFailures;
}

bool StallDetector::has_waited_too_long(const ServiceSnapshot& snapshot, bool is_complete, MonoTime now) {
  if (!snapshot.verdict) return false;
  const WorkloadVerdict& verdict = *snapshot.verdict;
  const bool is_progressing = verdict.reason == WorkloadReason::kSlowStart &&
                              std::ranges::any_of(snapshot.tasks, is_pulling_or_checking_health);
  if (verdict.state != WorkloadState::kWaiting || is_progressing ||
      (is_complete && !is_update_running(snapshot.service))) {
    waiting_for_.clear();
    return false;
  }
  std::string waiting_for = fmt::format("{} {} {} {}", name_of(verdict.reason), verdict.task_id,
                                        verdict.working, snapshot.volume_progress);
  if (waiting_for != waiting_for_) {
    waiting_for_ = std::move(waiting_for);
    waiting_since_ = now;
  }
  return now - waiting_since_ - extra_wait_for(verdict.reason) >= stall_timeout(snapshot.service);
}

Stall StallDetector::observe(const ServiceSnapshot& snapshot, bool is_complete, MonoTime now) {
  if (rules_ == WaitRules::kDocker) return {};
  const client::ServiceInfo& service = snapshot.service;
  if (keeps_failing(snapshot) && !is_complete)
    return {.reason = is_exiting_early_ ? kEarlyExitReason : latest_task_error(snapshot.tasks)};
  if (has_waited_too_long(snapshot, is_complete, now)) return {.reason = snapshot.verdict->message};

  std::optional<client::TaskInfo> pending = find_unschedulable_task(snapshot);
  if (is_complete && update_obstacle(service).empty()) pending.reset();
  // A rolling update has no starting task while it pauses between batches.
  const auto is_starting = [&](const client::TaskInfo& task) {
    return is_on_its_way(task, service.is_job());
  };
  const bool is_idle =
      !is_complete && !is_update_running(service) && std::ranges::none_of(snapshot.tasks, is_starting);
  if (!pending && !is_idle)
    stalled_since_.reset();
  else if (!stalled_since_)
    stalled_since_ = now;

  bool has_timed_out = stalled_since_ && now - *stalled_since_ >= stall_timeout(service);
  if (rules_ == WaitRules::kCompose) {
    const bool is_placement_overdue = placement_wait_.has_timed_out(pending ? &*pending : nullptr, now);
    if (pending) has_timed_out = is_placement_overdue;
  }
  if (!has_timed_out) return {};
  if (pending) return {.reason = pending->error, .lacks_node = true};
  return {.reason = latest_task_error(snapshot.tasks)};
}

}  // namespace panal::cli
