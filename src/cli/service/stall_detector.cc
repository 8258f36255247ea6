#include "cli/service/stall_detector.h"

#include <algorithm>

#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

static constexpr size_t kMaxNewFailures = 3;                    // since the wait began
static constexpr int64_t kDefaultMonitorNs = 5'000'000'000;     // for a service without a monitor period
static constexpr int64_t kDefaultStopGraceNs = 10'000'000'000;  // for a service without a stop grace period

namespace {

struct TaskSummary {
  std::set<std::string> failed;
  std::string last_error;        // of a failed task
  std::string scheduling_error;  // why no node can run a task
  bool has_starting_task = false;
};

}  // namespace

static TaskSummary summarize_tasks(const Json& tasks, bool is_job) {
  TaskSummary out;
  for (const auto& task : array_at(tasks, {})) {
    const std::string state = string_at(task, {"Status", "State"}),
                      desired_state = string_at(task, {"DesiredState"}),
                      error = string_at(task, {"Status", "Err"});
    if (state == "failed" || state == "rejected") {
      out.failed.insert(string_at(task, {"ID"}));
      out.last_error = error;
    }
    const bool should_run =
        desired_state == "running" || desired_state == "ready" || desired_state == "complete";
    const bool is_terminal = state == "complete" || state == "shutdown" || state == "failed" ||
                             state == "rejected" || state == "remove" || state == "orphaned";
    if (!should_run || is_terminal || (state == "running" && !is_job)) continue;
    if (state == "pending" && error.starts_with("no suitable node"))
      out.scheduling_error = error;
    else
      out.has_starting_task = true;
  }
  return out;
}

// A replacement may wait for the old task to stop and for the monitor period of the previous batch.
static Duration stall_timeout(const Json& service) {
  const int64_t monitor = int_at(service, {"Spec", "UpdateConfig", "Monitor"});
  const Json* stop_grace = find_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "StopGracePeriod"});
  return Duration(monitor ? monitor : kDefaultMonitorNs) +
         Duration(stop_grace ? int_at(*stop_grace, {}) : kDefaultStopGraceNs);
}

std::string StallDetector::observe(const Json& service, const Json& tasks, bool is_complete) {
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  const TaskSummary summary = summarize_tasks(tasks, is_job);
  if (!initial_failures_) initial_failures_ = summary.failed;
  const std::string state = string_at(service, {"UpdateStatus", "State"});
  // A rollout handles failures itself.
  const bool is_rolling_out = state == "updating" || state == "rollback_started";
  const auto is_new = [this](const std::string& id) { return !initial_failures_->contains(id); };
  const std::string reason = summary.last_error.empty()
                                 ? "its tasks did not start; use `panal service ps` to see their state"
                                 : summary.last_error;
  if (!is_complete && !is_rolling_out &&
      static_cast<size_t>(std::ranges::count_if(summary.failed, is_new)) >= kMaxNewFailures)
    return reason;
  const bool is_stalled =
      !is_complete && (!summary.scheduling_error.empty() || (!is_rolling_out && !summary.has_starting_task));
  if (!is_stalled) {
    stalled_since_.reset();
    return {};
  }
  if (!stalled_since_) stalled_since_ = cli::wall_time_now();
  if (cli::wall_time_now() - *stalled_since_ < stall_timeout(service)) return {};
  return summary.scheduling_error.empty() ? reason : summary.scheduling_error;
}

}  // namespace panal::cli
