#include "cli/service/stall_detector.h"

#include <algorithm>

#include "cli/format/values.h"
#include "client/client.h"

namespace panal::cli {

static constexpr size_t kFailures = 3;                // since the wait began: its tasks will not run
static constexpr int64_t kMonitor = 5'000'000'000;    // nanoseconds; of a service without one of its own
static constexpr int64_t kStopping = 10'000'000'000;  // the same: time that a task has to end

namespace {

struct Signs {
  std::set<std::string> failed;
  std::string failure;   // of one of these
  std::string homeless;  // why no node takes a task
  bool comes = false;    // a task is on its way
};

}  // namespace

static Signs signs_in(const Json& tasks, bool is_job) {
  Signs out;
  for (const auto& task : array_at(tasks, {})) {
    const std::string state = text_at(task, {"Status", "State"}), wish = text_at(task, {"DesiredState"}),
                      error = text_at(task, {"Status", "Err"});
    if (state == "failed" || state == "rejected") {
      out.failed.insert(text_at(task, {"ID"}));
      out.failure = error;
    }
    const bool wanted = wish == "running" || wish == "ready" || wish == "complete";
    const bool over = state == "complete" || state == "shutdown" || state == "failed" ||
                      state == "rejected" || state == "remove" || state == "orphaned";
    if (!wanted || over || (state == "running" && !is_job)) continue;
    if (state == "pending" && error.starts_with("no suitable node"))
      out.homeless = error;
    else
      out.comes = true;
  }
  return out;
}

// A task before it may still have to end, and an update's turn to come.
static Duration patience(const Json& service) {
  const int64_t monitor = number_at(service, {"Spec", "UpdateConfig", "Monitor"});
  const Json* stopping = find_at(service, {"Spec", "TaskTemplate", "ContainerSpec", "StopGracePeriod"});
  return Duration(monitor ? monitor : kMonitor) + Duration(stopping ? number_at(*stopping, {}) : kStopping);
}

std::string Verdict::hear(const Json& service, const Json& tasks, bool complete) {
  const bool is_job = find_at(service, {"JobStatus"}) != nullptr;
  const Signs now = signs_in(tasks, is_job);
  if (!failed_before_) failed_before_ = now.failed;
  const std::string state = text_at(service, {"UpdateStatus", "State"});
  const bool rolls = state == "updating" || state == "rollback_started";  // it counts failures itself
  const auto is_new = [this](const std::string& id) { return !failed_before_->contains(id); };
  const std::string why = now.failure.empty()
                              ? "its tasks did not start; use `panal service ps` to see their state"
                              : now.failure;
  if (!complete && !rolls && static_cast<size_t>(std::ranges::count_if(now.failed, is_new)) >= kFailures)
    return why;
  const bool still = !complete && (!now.homeless.empty() || (!rolls && !now.comes));
  if (!still) {
    still_since_.reset();
    return {};
  }
  if (!still_since_) still_since_ = cli::now();
  if (cli::now() - *still_since_ < patience(service)) return {};
  return now.homeless.empty() ? why : now.homeless;
}

}  // namespace panal::cli
