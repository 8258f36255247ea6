#include "cli/compose/swarm/service_wait.h"

#include <algorithm>
#include <thread>

#include "cli/service/outcome.h"

namespace panal::compose {

using client::ServiceInfo;
using client::TaskInfo;

static constexpr auto kServicePollInterval = 200ms;
static constexpr int kMaxTaskFailures = 3;
static constexpr int kFinalPolls = 3;  // The orchestrator may not have reacted to the last change yet.

// A global job has no TotalCompletions, and must complete once on each eligible node.
static int64_t required_completions(const ServiceInfo& job) {
  if (job.typed_spec.mode == ServiceMode::kReplicatedJob) return job.slot_count();
  return std::max<int64_t>(1, job.desired_tasks);
}

Result<> ServiceWait::until(Condition condition) {
  const std::chrono::seconds timeout(options_.wait_timeout_seconds);
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    TRY(const bool is_done, poll(condition));
    if (is_done) return {};
    if (timeout > 0s && std::chrono::steady_clock::now() > deadline)
      return fail(Code::kTimeout,
                  "application not healthy after " + std::to_string(timeout.count()) + "s: " + name_);
    if (options_.is_cancelled())
      return fail(Code::kCancelled, "interrupted while waiting for service " + name_);
    std::this_thread::sleep_for(kServicePollInterval);
  }
}

// Reads the service and its tasks once, and returns whether it meets the condition.
Result<bool> ServiceWait::poll(Condition condition) {
  // The name filter matches prefixes.
  TRY(const auto services, client_.services().list_with_status(client::Filters().add("name", name_)));
  const auto service = std::ranges::find(services, name_, &ServiceInfo::name);
  if (service == services.end())
    return fail(Code::kNotFound, "service " + name_ + " was removed during the deployment");
  TRY(Tasks tasks, client_.tasks().list_up_to_date(name_));
  TRY(const bool is_done, has_converged(*service, tasks, condition));
  if (is_done) return true;
  // A blocked update counts like the pending task that it has not created.
  if (std::string obstacle = cli::update_obstacle(*service); !obstacle.empty())
    tasks.push_back({.desired_state = TaskInfo::State::kRunning,
                     .state = TaskInfo::State::kPending,
                     .error = std::move(obstacle),
                     .scheduling_failure = TaskInfo::SchedulingFailure::kTransient});
  TRYV(check_placement(tasks));
  return false;
}

// Returns true if the service meets the condition, false if it still may, and an error if it cannot.
Result<bool> ServiceWait::has_converged(const ServiceInfo& service, const Tasks& tasks, Condition condition) {
  TRY(const bool is_finished, has_finished(service, tasks));
  if (is_finished) return true;
  // The checks below need the daemon's counts of desired, running and completed tasks.
  if (!service.has_task_counts) return false;
  if (service.is_job()) {
    if (service.completed_tasks >= required_completions(service)) return true;
    TRYV(check_failures(service, tasks));
    return false;
  }

  const bool must_exit = condition == Condition::kCompleted;
  if (must_exit && service.typed_spec.task.restart.condition == RestartCondition::kAny)
    return fail(
        Code::kInvalid,
        "service \"" + key_ +
            "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
  TRYV(check_update(service));
  // During an update, the updater counts failures itself.
  if (service.update_state == ServiceInfo::UpdateState::kUpdating ||
      service.update_state == ServiceInfo::UpdateState::kRollbackStarted)
    return false;
  // has_finished() detects tasks that have completed, so only a service without any tasks is left here.
  if (must_exit ? service.desired_tasks == 0 && tasks.empty()
                : service.running_tasks >= service.desired_tasks)
    return true;
  TRYV(check_failures(service, tasks));
  return false;
}

// Detects a service that has been unable to make progress for kFinalPolls polls. Returns true for a scheduled
// job that waits for its next run and for tasks that have exited successfully, and an error for failed tasks
// that will not be restarted.
Result<bool> ServiceWait::has_finished(const ServiceInfo& service, const Tasks& tasks) {
  // The outcome is nullopt while progress is possible. Otherwise, it holds success or the task's error.
  const auto outcome = cli::final_outcome(service, tasks);
  final_polls_ = outcome ? final_polls_ + 1 : 0;
  if (final_polls_ < kFinalPolls) return false;
  if (outcome->has_value()) return true;
  if (service.is_job()) return job_failure(tasks);
  return fail(wrap("service " + name_ + " is not running", outcome->error()));
}

// Fails if the service's update is paused or was rolled back.
Result<> ServiceWait::check_update(const ServiceInfo& service) const {
  const std::string update = "the update of service " + name_;
  switch (service.update_state) {
    case ServiceInfo::UpdateState::kRollbackCompleted:
      return fail(Code::kInternal, kUpdateRolledBack, update + " was rolled back: " + service.update_message);
    case ServiceInfo::UpdateState::kPaused:
    case ServiceInfo::UpdateState::kRollbackPaused:
      return fail(Code::kInternal, update + " failed: " + service.update_message);
    default:
      return {};
  }
}

// Fails once kMaxTaskFailures tasks have failed since the last change of the service, because further tasks
// are expected to fail too.
Result<> ServiceWait::check_failures(const ServiceInfo& service, const Tasks& tasks) const {
  int failures = 0;
  for (const TaskInfo& task : tasks) {
    if (!task.has_failed() || task.created < service.updated) continue;
    if (++failures < kMaxTaskFailures) continue;
    if (service.is_job()) return job_failure(tasks);
    return fail(Code::kInternal, "service " + name_ + " is not running: " + task.error);
  }
  return {};
}

// Warns once about each reason why a task cannot be scheduled, and fails if a reason outlasts the timeout of
// PlacementWait. Until then, the task may still get a node.
Result<> ServiceWait::check_placement(const Tasks& tasks) {
  const TaskInfo* pending = nullptr;
  for (const TaskInfo& task : tasks)
    // A task that is being shut down no longer needs a node.
    if (task.is_unschedulable() && task.desired_state != TaskInfo::State::kShutdown) pending = &task;
  const std::string reason = pending ? pending->error : "";
  if (placement_wait_.has_timed_out(pending, std::chrono::steady_clock::now()))
    return fail(Code::kInternal, "service " + name_ + " cannot be scheduled: " + reason);
  if (!reason.empty() && reported_reasons_.insert(reason).second)
    options_.warn("service " + name_ + " is pending: " + reason);
  return {};
}

// Reports the exit code of the task that failed last.
std::unexpected<Error> ServiceWait::job_failure(const Tasks& tasks) const {
  const TaskInfo* last = nullptr;
  for (const TaskInfo& task : tasks)
    if (task.has_failed() && (!last || task.created > last->created)) last = &task;
  const std::string code = last && last->exit_code ? std::to_string(*last->exit_code) : "?";
  return fail(Code::kInternal, "service \"" + key_ + "\" didn't complete successfully: exit " + code);
}

}  // namespace panal::compose
