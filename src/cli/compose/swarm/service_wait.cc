#include "cli/compose/swarm/service_wait.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/terminal_text.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/polling.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_lines.h"
#include "cli/service/failure_report.h"
#include "cli/service/poller.h"
#include "cli/service/progress.h"

namespace panal::compose {

namespace {

std::string describe_wait_status(const client::ServiceInfo& service, const cli::WaitStatus& status) {
  using enum cli::WaitPhase;
  switch (status.phase) {
    case kIncomplete:
      break;
    case kVerifying:
      return "verifying that the tasks are stable";
    case kPortClosed:
      return "waiting for the ports to open";
    case kConverged:
      return "converged";
    case kJobComplete:
      return "job complete";
    case kNoEligibleNode:
      return "no tasks, because no node is eligible";
    case kRolledBack:
      return "rolled back";
    case kFailed:
      return "failed";
  }
  const bool is_rolling_back = service.update_state == client::ServiceInfo::UpdateState::kRollbackStarted;
  const std::string& error = status.progress.error;
  return (is_rolling_back ? "rolling back; " : "") + status.progress.headline +
         (error.empty() ? "" : " (" + error + ")");
}

struct StackWaitOptions {
  cli::WaitPolicy policy = {};
  bool shows_progress = false;  // a line for each service, on stderr
  // The longest time until the next service has finished, without the monitor period. 0 is unlimited.
  std::chrono::seconds timeout = {};
  MessageSink warn = nullptr;
  MessageSink report_failure = nullptr;         // receives the lines about failed tasks; unset: none are read
  std::function<Result<>()> on_poll = nullptr;  // An error ends the wait.
};

struct AwaitedService {
  std::string name;
  cli::ServicePoller poller;
  std::optional<ContainerSpec> container = {};  // at the first poll
  bool is_over = false;
  bool can_reopen = false;     // It is still polled, because all services must work at the same time.
  bool has_succeeded = false;  // at any time
  std::optional<Error> error = {};
};

// A service that loses a task after it has converged is awaited again.
class StackWaiter {
 public:
  StackWaiter(const client::Client& client, const std::string& stack, const std::vector<std::string>& names,
              const StackWaitOptions& options)
      : client_(client), stack_(stack), options_(options), lines_(names.size(), options.shows_progress) {
    services_.reserve(names.size());
    for (const std::string& name : names)
      services_.push_back({name, cli::ServicePoller(client, options.policy)});
  }

  // Returns an error for each service that has failed, in the order of their names. With WaitRules::kCompose,
  // the wait ends once the first error is known.
  Result<std::vector<Error>> run() {
    for (;; std::this_thread::sleep_for(cli::kWaitPollInterval)) {
      if (options_.on_poll) TRYV(options_.on_poll());
      TRYV(poll_all());
      std::vector<Error> errors;
      bool is_over = true;
      for (const AwaitedService& service : services_) {
        is_over = service.is_over;
        if (!is_over) break;
        if (service.error) errors.push_back(*service.error);
        if (service.error && options_.policy.rules == cli::WaitRules::kCompose) break;
      }
      if (is_over) return errors;
    }
  }

 private:
  Result<> poll_all() {
    TRY(const auto listed, client_.services().list_with_status(stack_filter(stack_)));
    const MonoTime now = std::chrono::steady_clock::now();
    // Only the leader's own timestamps can show the age of a task, because any other clock may differ. A
    // deployment writes each service, so the newest of them is recent.
    for (const client::ServiceInfo& service : listed)
      if (service.updated > leader_time_) {
        leader_time_ = service.updated;
        leader_time_seen_ = now;
      }

    for (AwaitedService& awaited : services_) {
      const auto service = std::ranges::find(listed, awaited.name, &client::ServiceInfo::name);
      if (std::exchange(awaited.can_reopen, false)) awaited.is_over = false;
      if (!awaited.is_over && service == listed.end())
        finish(awaited, "removed",
               Error{Code::kNotFound, "service " + awaited.name + " was removed during the deployment"});
      if (!awaited.is_over) poll_service(awaited, *service, now);
    }
    lines_.redraw();
    return {};
  }

  void poll_service(AwaitedService& awaited, const client::ServiceInfo& service, MonoTime now) {
    const ContainerSpec& container = service.typed_spec.task.container;
    if (!awaited.container) awaited.container = container;
    // The verdict would be that of another release.
    if (container != *awaited.container && !service.has_rollback() && !awaited.has_succeeded &&
        !options_.policy.expects_rollback)
      return finish(awaited, "replaced",
                    Error{Code::kConflict,
                          "another request has updated service " + awaited.name + " before it was verified"});
    const auto status =
        awaited.poller.poll({.service = service, .leader_time = leader_time_ + (now - leader_time_seen_)});
    if (!status) return finish(awaited, "failed", wrap("service " + awaited.name, status.error()));
    if (!status->warning.empty()) {
      lines_.erase();
      options_.warn(escape_control_characters(status->warning));
    }

    std::optional<Error> error;
    if (status->phase == cli::WaitPhase::kFailed) {
      error = Error{Code::kInternal, describe_failure(service, *status)};
    } else if (status->phase == cli::WaitPhase::kRolledBack) {
      error = Error{Code::kInternal,
                    "the update of service " + awaited.name + " was rolled back: " + service.update_message,
                    &kUpdateRolledBack};
    } else if (status->is_over()) {
      awaited.can_reopen = status->can_reopen;
      return finish(awaited, describe_wait_status(service, *status), std::nullopt);
    } else if (status->phase != cli::WaitPhase::kVerifying && options_.timeout > 0s &&
               now - last_success_ > options_.timeout) {
      error = Error{Code::kTimeout, fmt::format("application not healthy after {}s: {}",
                                                options_.timeout.count(), awaited.name)};
    } else {
      return lines_.set(awaited.name, describe_wait_status(service, *status));
    }
    finish(awaited, status->is_over() ? describe_wait_status(service, *status) : "timed out", error);
    if (!options_.report_failure) return;
    const std::vector<std::string> lines = cli::explain_failure(client_, service);
    lines_.erase();
    for (const std::string& line : lines) options_.report_failure(line);
  }

  std::string describe_failure(const client::ServiceInfo& service, const cli::WaitStatus& status) const {
    std::string paused = "the update of service " + service.name + " failed: " + service.update_message;
    if (service.update_state == client::ServiceInfo::UpdateState::kRollbackPaused) return paused;
    if (service.update_state == client::ServiceInfo::UpdateState::kPaused)
      return paused + paused_update_advice(service.name);
    if (options_.policy.rules != cli::WaitRules::kCompose || !status.progress.exit_code) return status.error;
    return describe_failed_job(stack_, service.name, *status.progress.exit_code);
  }

  void finish(AwaitedService& awaited, const std::string& text, std::optional<Error> error) {
    if (!error && !std::exchange(awaited.has_succeeded, true))
      last_success_ = std::chrono::steady_clock::now();
    awaited.is_over = true;
    awaited.error = std::move(error);
    lines_.set(awaited.name, text);
  }

  const client::Client& client_;
  const std::string& stack_;
  const StackWaitOptions& options_;
  ServiceLines lines_;
  std::vector<AwaitedService> services_;
  MonoTime last_success_ = std::chrono::steady_clock::now();
  WallTime leader_time_;
  MonoTime leader_time_seen_ = last_success_;
};

}  // namespace

Result<int> wait_for_stack(const client::Client& client, const std::string& stack,
                           const std::set<std::string>* names, const cli::WaitPolicy& policy,
                           const DeployOptions& options) {
  // To the daemon, a listing without the status marks the start of a deployment.
  TRY(const auto services, client.services().list_with_status(stack_filter(stack)));
  std::vector<std::string> awaited;
  for (const client::ServiceInfo& service : services)
    if (!names || names->contains(service.name)) awaited.push_back(service.name);
  std::ranges::sort(awaited);

  const StackWaitOptions wait{.policy = policy,
                              .shows_progress = options.shows_progress,
                              .warn = options.warn,
                              .report_failure = options.report_failure,
                              .on_poll = [&]() -> Result<> {
                                if (!options.is_cancelled()) return {};
                                return fail(Code::kCancelled, kLeftRunning,
                                            "interrupted while waiting for services");
                              }};
  TRY(const std::vector<Error> errors, StackWaiter(client, stack, awaited, wait).run());
  int exit_code = 0;
  for (const Error& error : errors) {
    options.report_failure(error.message);
    exit_code = std::max(exit_code, error.is(kUpdateRolledBack) ? cli::kRolledBackExitCode : 1);
  }
  return exit_code;
}

Result<> wait_in_deployment(const client::Client& client, const std::string& stack,
                            const std::vector<std::string>& names, cli::WaitGoal goal,
                            const DeployOptions& options, const std::function<void()>& on_poll) {
  const bool is_final = goal == cli::WaitGoal::kServing || goal == cli::WaitGoal::kStable;
  StackWaitOptions wait{.policy = {.rules = cli::WaitRules::kCompose, .goal = goal},
                        .shows_progress = options.shows_progress && is_final,
                        .timeout = std::chrono::seconds(options.wait_timeout_seconds),
                        .warn = options.warn};
  if (options.atomic == Atomic::kNo) wait.report_failure = options.report_failure;
  wait.on_poll = [&]() -> Result<> {
    if (on_poll) on_poll();
    if (!options.is_cancelled()) return {};
    if (is_final) return fail(Code::kCancelled, kLeftRunning, "interrupted while waiting for services");
    return fail(Code::kCancelled, "interrupted while waiting for a dependency");
  };
  TRY(const std::vector<Error> errors, StackWaiter(client, stack, names, wait).run());
  return errors.empty() ? Result<>{} : fail(errors.front());
}

}  // namespace panal::compose
