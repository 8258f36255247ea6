#include "cli/service/stall_detector.h"

#include <algorithm>

#include "cli/service/outcome.h"

namespace panal::cli {

namespace {

constexpr std::ptrdiff_t kMaxNewFailures = 3;  // since the wait began
constexpr Duration kDefaultStopGracePeriod = 10s;

struct TaskSummary {
  std::set<std::string> failed;
  std::string last_error;        // of a failed task
  std::string scheduling_error;  // why no node can run a task
  bool has_starting_task = false;
};

// Collects the failed tasks, and classifies those that should run but have not reached their goal as
// unschedulable or starting. The goal is to run or, for a job, to finish.
TaskSummary summarize_tasks(const std::vector<client::TaskInfo>& tasks, bool is_job) {
  using State = client::TaskInfo::State;
  TaskSummary out;
  for (const client::TaskInfo& task : tasks) {
    if (task.has_failed()) {
      out.failed.insert(task.id);
      out.last_error = task.error;
    }
    const bool should_run = task.desired_state == State::kRunning || task.desired_state == State::kReady ||
                            task.desired_state == State::kComplete;
    // A running task of a job still makes progress.
    const bool has_arrived = task.is_terminal() || (task.state == State::kRunning && !is_job);
    if (!should_run || has_arrived) continue;
    if (task.is_unschedulable())
      out.scheduling_error = task.error;
    else
      out.has_starting_task = true;
  }
  return out;
}

// Returns how long a service may make no progress before the wait gives up. A replacement may wait for the
// old task to stop and for the monitor period of the previous batch.
Duration stall_timeout(const client::ServiceInfo& service) {
  const std::optional<int64_t>& grace_period = service.typed_spec.task.container.stop_grace_period;
  return service.update_monitor() + (grace_period ? Duration(*grace_period) : kDefaultStopGracePeriod);
}

}  // namespace

std::string StallDetector::observe(const client::ServiceInfo& service,
                                   const std::vector<client::TaskInfo>& tasks, bool is_complete,
                                   WallTime now) {
  using UpdateState = client::ServiceInfo::UpdateState;
  const TaskSummary summary = summarize_tasks(tasks, service.is_job());
  if (!initial_failures_) initial_failures_ = summary.failed;
  std::string failure = summary.last_error.empty()
                            ? "its tasks did not start; use `panal service ps` to see their state"
                            : summary.last_error;

  // During a rolling update, failed tasks do not count, because the update applies its own failure action.
  // Neither does a time without starting tasks, because the update pauses between batches.
  const bool is_rolling_out =
      service.update_state == UpdateState::kUpdating || service.update_state == UpdateState::kRollbackStarted;
  const auto is_new = [this](const std::string& id) { return !initial_failures_->contains(id); };
  if (!is_complete && !is_rolling_out && std::ranges::count_if(summary.failed, is_new) >= kMaxNewFailures)
    return failure;

  const bool is_unschedulable = !summary.scheduling_error.empty();
  std::string obstacle = update_obstacle(service);
  const bool is_stalled =
      !obstacle.empty() ||
      (!is_complete && (is_unschedulable || (!is_rolling_out && !summary.has_starting_task)));
  if (!is_stalled) {
    stalled_since_.reset();
    return {};
  }
  if (!stalled_since_) stalled_since_ = now;
  if (now - *stalled_since_ < stall_timeout(service)) return {};
  if (!obstacle.empty()) return obstacle;
  return is_unschedulable ? summary.scheduling_error : failure;
}

}  // namespace panal::cli
