#include "cli/compose/operations/service_wait.h"

#include <chrono>
#include <thread>

#include "cli/service/outcome.h"
#include "client/client.h"

namespace panal::compose {
namespace {

using cli::array_at;
using cli::find_at;
using cli::number_at;
using cli::text_at;

constexpr auto kPollInterval = std::chrono::milliseconds(200);
constexpr int kMaxFailures = 3;
constexpr int kFinalPolls = 3;  // the orchestrator may not have reacted to the last change yet

bool is_job(const Json& service) {
  return find_at(service, {"Spec", "Mode", "ReplicatedJob"}) ||
         find_at(service, {"Spec", "Mode", "GlobalJob"});
}

bool has_failed(const Json& task) {
  const std::string state = text_at(task, {"Status", "State"});
  return state == "failed" || state == "rejected";
}

std::unexpected<Error> job_failure(const std::string& service, const Json& tasks) {
  const Json* last = nullptr;
  for (const Json& task : array_at(tasks, {})) {
    if (has_failed(task) && (!last || text_at(task, {"CreatedAt"}) > text_at(*last, {"CreatedAt"})))
      last = &task;
  }
  const Json* code = last ? find_at(*last, {"Status", "ContainerStatus", "ExitCode"}) : nullptr;
  return fail(Code::kInternal, "service \"" + service + "\" didn't complete successfully: exit " +
                                   (code ? std::to_string(number_at(*code, {})) : "?"));
}

std::string filters(const JsonObject& values) { return "filters=" + url_encode(dump(values)); }

}  // namespace

Result<> StackServiceWait::until(const std::string& condition) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(options_.seconds);
  for (;;) {
    TRY(const bool is_done, poll(condition));
    if (is_done) return {};
    if (options_.seconds && std::chrono::steady_clock::now() > deadline)
      return fail(Code::kTimeout,
                  "application not healthy after " + std::to_string(options_.seconds) + "s: " + name_);
    if (options_.is_given_up())
      return fail(Code::kCancelled, "interrupted while waiting for service " + name_);
    std::this_thread::sleep_for(kPollInterval);
  }
}

Result<bool> StackServiceWait::poll(const std::string& condition) {
  TRY(const Json found,
      get(api_, "/services?status=true&" + filters(JsonObject{{"name", JsonObject{{name_, true}}}})));
  for (const Json& service : array_at(found, {})) {
    if (text_at(service, {"Spec", "Name"}) != name_) continue;
    TRY(const Json tasks,
        get(api_, "/tasks?" + filters(JsonObject{{"service", JsonObject{{name_, true}}},
                                                 {"_up-to-date", JsonObject{{"true", true}}}})));
    TRY(const bool is_done, has_converged(service, tasks, condition));
    if (!is_done) TRYV(check_placement(tasks));
    return is_done;
  }
  return fail(Code::kNotFound, "service " + name_ + " was removed during the deployment");
}

Result<bool> StackServiceWait::has_converged(const Json& service, const Json& tasks,
                                             const std::string& condition) {
  TRY(const bool is_finished, has_finished(service, tasks));
  if (is_finished) return true;
  const auto count = [&](std::string_view name) { return number_at(service, {"ServiceStatus", name}); };
  if (!find_at(service, {"ServiceStatus"})) return false;
  if (is_job(service)) {
    const Json* total = find_at(service, {"Spec", "Mode", "ReplicatedJob", "TotalCompletions"});
    if (count("CompletedTasks") >=
        (total ? number_at(*total, {}) : std::max<int64_t>(1, count("DesiredTasks"))))
      return true;
    TRYV(check_failures(service, tasks));
    return false;
  }
  const bool must_exit = condition == "service_completed_successfully";
  const std::string restarts = text_at(service, {"Spec", "TaskTemplate", "RestartPolicy", "Condition"});
  if (must_exit && restarts != "none" && restarts != "on-failure")
    return fail(
        Code::kInvalid,
        "service \"" + service_ +
            "\" cannot complete, because a swarm restarts its tasks; set deploy.mode: replicated-job");
  const std::string update = text_at(service, {"UpdateStatus", "State"});
  is_rolled_back_ = update == "rollback_completed";
  if (update == "paused" || is_rolled_back_ || update == "rollback_paused")
    return fail(Code::kInternal, "the update of service " + name_ +
                                     (is_rolled_back_ ? " was rolled back: " : " failed: ") +
                                     text_at(service, {"UpdateStatus", "Message"}));
  if (update == "updating" || update == "rollback_started") return false;  // it counts failures itself
  const int64_t desired = count("DesiredTasks");
  if (must_exit ? desired == 0 && array_at(tasks, {}).empty() : count("RunningTasks") >= desired) return true;
  TRYV(check_failures(service, tasks));
  return false;
}

// A scheduled job that waits for its time, and tasks that have exited and will not be restarted.
Result<bool> StackServiceWait::has_finished(const Json& service, const Json& tasks) {
  const auto outcome = cli::final_outcome(service, tasks);
  final_polls_ = outcome ? final_polls_ + 1 : 0;
  if (final_polls_ < kFinalPolls) return false;
  if (outcome->has_value()) return true;
  if (is_job(service)) return job_failure(service_, tasks);
  return fail(wrap("service " + name_ + " is not running", outcome->error()));
}

// Tasks that have failed repeatedly since the last change of the service will keep failing.
Result<> StackServiceWait::check_failures(const Json& service, const Json& tasks) const {
  int failures = 0;
  for (const Json& task : array_at(tasks, {})) {
    if (!has_failed(task) || text_at(task, {"CreatedAt"}) < text_at(service, {"UpdatedAt"})) continue;
    if (++failures < kMaxFailures) continue;
    if (is_job(service)) return job_failure(service_, tasks);
    return fail(Code::kInternal, "service " + name_ + " is not running: " + text_at(task, {"Status", "Err"}));
  }
  return {};
}

// A pending task may still get a node. The reason is reported once, and the wait fails if the reason
// persists.
Result<> StackServiceWait::check_placement(const Json& tasks) {
  std::string reason;
  for (const Json& task : array_at(tasks, {})) {
    const std::string why = why_no_node(text_at(task, {"Status", "State"}), text_at(task, {"Status", "Err"}));
    if (!why.empty() && text_at(task, {"DesiredState"}) != "shutdown") reason = why;
  }
  if (node_wait_.is_in_vain(reason, std::chrono::steady_clock::now()))
    return fail(Code::kInternal, "service " + name_ + " cannot be scheduled: " + reason);
  if (!reason.empty() && reported_reasons_.insert(reason).second)
    options_.warn("service " + name_ + " is pending: " + reason);
  return {};
}

}  // namespace panal::compose
