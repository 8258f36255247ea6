#include "cli/compose/operations/service_wait.h"

#include <chrono>
#include <thread>

#include "cli/service/outcome.h"
#include "client/client.h"

namespace panal::compose {
namespace {

using cli::array_at;
using cli::find_at;
using cli::int_at;
using cli::string_at;

constexpr auto kPollInterval = std::chrono::milliseconds(200);
constexpr int kMaxFailures = 3;
constexpr int kFinalPolls = 3;  // the orchestrator may not have reacted to the last change yet

bool is_job(const Json& service) {
  return find_at(service, {"Spec", "Mode", "ReplicatedJob"}) ||
         find_at(service, {"Spec", "Mode", "GlobalJob"});
}

bool has_failed(const Json& task) {
  const std::string state = string_at(task, {"Status", "State"});
  return state == "failed" || state == "rejected";
}

std::unexpected<Error> job_failure(const std::string& service, const Json& tasks) {
  const Json* last = nullptr;
  for (const Json& task : array_at(tasks, {})) {
    if (has_failed(task) && (!last || string_at(task, {"CreatedAt"}) > string_at(*last, {"CreatedAt"})))
      last = &task;
  }
  const Json* code = last ? find_at(*last, {"Status", "ContainerStatus", "ExitCode"}) : nullptr;
  return fail(Code::kInternal, "service \"" + service + "\" didn't complete successfully: exit " +
                                   (code ? std::to_string(int_at(*code, {})) : "?"));
}

std::string filters_query(const JsonObject& values) { return "filters=" + url_encode(dump(values)); }

}  // namespace

Result<> ServiceWait::until(const std::string& condition) {
  const auto deadline =
      std::chrono::steady_clock::now() + std::chrono::seconds(options_.wait_timeout_seconds);
  for (;;) {
    TRY(const bool is_done, poll(condition));
    if (is_done) return {};
    if (options_.wait_timeout_seconds && std::chrono::steady_clock::now() > deadline)
      return fail(Code::kTimeout, "application not healthy after " +
                                      std::to_string(options_.wait_timeout_seconds) + "s: " + name_);
    if (options_.is_cancelled())
      return fail(Code::kCancelled, "interrupted while waiting for service " + name_);
    std::this_thread::sleep_for(kPollInterval);
  }
}

Result<bool> ServiceWait::poll(const std::string& condition) {
  TRY(const Json found,
      get(api_, "/services?status=true&" + filters_query(JsonObject{{"name", JsonObject{{name_, true}}}})));
  for (const Json& service : array_at(found, {})) {
    if (string_at(service, {"Spec", "Name"}) != name_) continue;
    TRY(const Json tasks,
        get(api_, "/tasks?" + filters_query(JsonObject{{"service", JsonObject{{name_, true}}},
                                                       {"_up-to-date", JsonObject{{"true", true}}}})));
    TRY(const bool is_done, has_converged(service, tasks, condition));
    if (!is_done) TRYV(check_placement(tasks));
    return is_done;
  }
  return fail(Code::kNotFound, "service " + name_ + " was removed during the deployment");
}

Result<bool> ServiceWait::has_converged(const Json& service, const Json& tasks,
                                        const std::string& condition) {
  TRY(const bool is_finished, has_finished(service, tasks));
  if (is_finished) return true;
  const auto count = [&](std::string_view name) { return int_at(service, {"ServiceStatus", name}); };
  if (!find_at(service, {"ServiceStatus"})) return false;
  if (is_job(service)) {
    const Json* total = find_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"});
    if (count("CompletedTasks") >= (total ? int_at(*total, {}) : std::max<int64_t>(1, count("DesiredTasks"))))
      return true;
    TRYV(check_failures(service, tasks));
    return false;
  }
  const bool must_exit = condition == "service_completed_successfully";
  const std::string restarts = string_at(service, {"Spec", "TaskTemplate", "RestartPolicy", "Condition"});
  if (must_exit && restarts != "none" && restarts != "on-failure")
    return fail(
        Code::kInvalid,
        "service \"" + service_ +
            "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
  const std::string update = string_at(service, {"UpdateStatus", "State"});
  is_rolled_back_ = update == "rollback_completed";
  if (update == "paused" || is_rolled_back_ || update == "rollback_paused")
    return fail(Code::kInternal, "the update of service " + name_ +
                                     (is_rolled_back_ ? " was rolled back: " : " failed: ") +
                                     string_at(service, {"UpdateStatus", "Message"}));
  // The updater counts failures itself.
  if (update == "updating" || update == "rollback_started") return false;
  const int64_t desired = count("DesiredTasks");
  if (must_exit ? desired == 0 && array_at(tasks, {}).empty() : count("RunningTasks") >= desired) return true;
  TRYV(check_failures(service, tasks));
  return false;
}

// Detects services that can make no more progress: a scheduled job that waits for its next run, or tasks that
// have exited and will not be restarted.
Result<bool> ServiceWait::has_finished(const Json& service, const Json& tasks) {
  const auto outcome =
      cli::final_outcome(client::ServiceInfo::decode(service), client::decode_list<client::TaskInfo>(tasks));
  final_polls_ = outcome ? final_polls_ + 1 : 0;
  if (final_polls_ < kFinalPolls) return false;
  if (outcome->has_value()) return true;
  if (is_job(service)) return job_failure(service_, tasks);
  return fail(wrap("service " + name_ + " is not running", outcome->error()));
}

// Tasks that have failed repeatedly since the last change of the service will keep failing.
Result<> ServiceWait::check_failures(const Json& service, const Json& tasks) const {
  int failures = 0;
  for (const Json& task : array_at(tasks, {})) {
    if (!has_failed(task) || string_at(task, {"CreatedAt"}) < string_at(service, {"UpdatedAt"})) continue;
    if (++failures < kMaxFailures) continue;
    if (is_job(service)) return job_failure(service_, tasks);
    return fail(Code::kInternal,
                "service " + name_ + " is not running: " + string_at(task, {"Status", "Err"}));
  }
  return {};
}

// A pending task may still get a node. The reason is reported once, and the wait fails if the reason
// persists.
Result<> ServiceWait::check_placement(const Json& tasks) {
  std::string reason;
  for (const Json& task : array_at(tasks, {})) {
    const std::string task_reason =
        placement_failure(string_at(task, {"Status", "State"}), string_at(task, {"Status", "Err"}));
    if (!task_reason.empty() && string_at(task, {"DesiredState"}) != "shutdown") reason = task_reason;
  }
  if (placement_wait_.has_timed_out(reason, std::chrono::steady_clock::now()))
    return fail(Code::kInternal, "service " + name_ + " cannot be scheduled: " + reason);
  if (!reason.empty() && reported_reasons_.insert(reason).second)
    options_.warn("service " + name_ + " is pending: " + reason);
  return {};
}

}  // namespace panal::compose
