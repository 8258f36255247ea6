#include "cli/compose/swarm/leader_progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/terminal_text.h"
#include "cli/compose/swarm/atomic_failures.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/service_lines.h"
#include "cli/compose/swarm/service_wait.h"

namespace panal::compose {

namespace {

// Most deployments are applied sooner, and need no lines about their dependencies.
constexpr Duration kProgressDelay = 1s;

class LeaderProgress {
 public:
  LeaderProgress(const client::Client& client, const std::string& stack, const StackSteps& steps,
                 const DeployOptions& options)
      : client_(client),
        stack_(stack),
        api_(client, stack),
        steps_(steps),
        options_(options),
        write_count_(std::ranges::count_if(
            steps,
            [](const StackStep& step) { return step.kind == StepKind::kService && !step.is_removal(); })),
        lines_(write_count_, options.shows_progress),
        failures_(client, stack) {}

  Result<bool> run(const std::string& predecessor) {
    JsonObject request = make_deploy_request(steps_, options_.atomic);
    request["After"] = predecessor;
    if (options_.atomic != Atomic::kNo) failures_.poll();
    auto accepted = api_.deploy(request, client::StackApi::Mode::kApply);
    if (!accepted && accepted.error().code == Code::kConflict) return false;
    if (!accepted) {
      const auto hinted =
          std::ranges::find_if(steps_, [](const StackStep& step) { return !step.hint.empty(); });
      if (hinted != steps_.end()) accepted.error().message += hinted->hint;
      return fail(accepted.error());
    }
    results_ = std::move(accepted->results);
    last_step_ = std::chrono::steady_clock::now();
    TRY(const auto outcome,
        follow_deployment(api_, accepted->id, std::bind_front(&LeaderProgress::observe, this)));
    lines_.erase();
    if (outcome.is_active()) return true;
    TRYV(options_.atomic == Atomic::kNo
             ? report_plain_outcome(outcome)
             : report_atomic_outcome(client_, stack_, outcome, failures_.lines(), options_));
    return true;
  }

 private:
  void report_step(size_t index) {
    if (!reported_.insert(index).second) return;
    last_step_ = std::chrono::steady_clock::now();
    lines_.erase();
    const StackStep& step = steps_[index];
    const Json& result = results_[index];
    if (find_at(result, {"Error"})) return options_.warn(step.describe_skip(string_at(result, {"Error"})));
    if (step.kind == StepKind::kService || !step.current || bool_at(result, {"NewContent"}))
      options_.report(step.describe());
    for (const std::string& warning : strings_at(result, {"Warnings"})) options_.warn(warning);
  }

  void report_steps(const client::DeploymentInfo& deployment) {
    const bool is_complete =
        deployment.state == DeploymentState::kSucceeded || deployment.state == DeploymentState::kApplied;
    const size_t applied =
        deployment.applied_steps == 0 ? 0 : steps_.size() - write_count_ + deployment.applied_steps;
    for (size_t i = 0; i < steps_.size(); ++i)
      if (is_complete ||
          (steps_[i].is_removal() ? steps_[i].goes_first && deployment.has_displaced : i < applied))
        report_step(i);
  }

  void announce(const std::string& text) {
    if (!announced_.insert(text).second) return;
    lines_.erase();
    options_.report(escape_control_characters(text));
  }

  Result<bool> observe(const client::DeploymentInfo& deployment) {
    report_steps(deployment);
    if (options_.atomic != Atomic::kNo) failures_.poll();
    if (!deployment.is_active()) return false;
    if (options_.is_cancelled())
      return fail(Code::kCancelled, "interrupted; the swarm continues the deployment");
    const bool is_applied =
        deployment.state == DeploymentState::kWatching && deployment.applied_steps == write_count_;
    if (is_applied && options_.atomic == Atomic::kDetached) return false;
    if (is_applied && options_.atomic == Atomic::kAwaited) announce(kAtomicWaitNotice);
    if (deployment.state == DeploymentState::kFailed && !deployment.running_job.empty())
      announce(fmt::format(
          "The rollback waits for the job {}. To stop that job, run: panal stack cancel --force {}",
          deployment.running_job, stack_));

    const Duration waited = std::chrono::steady_clock::now() - last_step_;
    if (options_.wait_timeout_seconds > 0 && deployment.applied_steps < write_count_ &&
        waited > std::chrono::seconds(options_.wait_timeout_seconds)) {
      if (!api_.cancel(deployment.id, /*force=*/false))
        return true;  // It has just ended, or the next poll tries again.
      const std::string& next = steps_[steps_.size() - write_count_ + deployment.applied_steps].name;
      return fail(Code::kTimeout, fmt::format("application not healthy after {}s: the dependencies of {}",
                                              options_.wait_timeout_seconds, next));
    }
    if (waited < kProgressDelay) return true;
    for (const auto& [service, text] : deployment.progress) lines_.set(service, text);
    lines_.redraw();
    return true;
  }

  Result<> report_plain_outcome(const StackDeployment& outcome) const {
    for (const std::string& warning : outcome.warnings) options_.warn(escape_control_characters(warning));
    if (outcome.state == DeploymentState::kApplied) return {};
    const DeploymentFailure& failure = outcome.failure;
    const Error stopped{Code::kInternal, fmt::format("the deployment has stopped after {} of {} services: {}",
                                                     outcome.applied_steps, write_count_,
                                                     escape_control_characters(failure.message))};
    if (failure.service.empty()) return fail(stopped);
    const auto service = client_.services().inspect(failure.service);
    if (!service) return fail(stopped);

    // The exit code of a rollback promises that the previous version runs.
    using enum client::ServiceInfo::UpdateState;
    if (service->update_state == kRollbackStarted || service->update_state == kRollbackCompleted)
      TRYV(wait_in_deployment(client_, stack_, {service->name}, cli::WaitGoal::kRunning, options_));
    for (const std::string& line : cli::explain_failure(client_, *service)) options_.report_failure(line);
    if (!service->is_job()) return fail(stopped);
    // Scripts know Docker Compose's message.
    for (const client::TaskInfo& task :
         client_.tasks().list_up_to_date(service->id).value_or(std::vector<client::TaskInfo>()))
      if (task.id == failure.task_id && task.exit_code)
        return fail(Code::kInternal, describe_failed_job(stack_, service->name, *task.exit_code));
    return fail(stopped);
  }

  const client::Client& client_;
  const std::string& stack_;
  const client::StackApi api_;
  const StackSteps& steps_;
  const DeployOptions& options_;
  const uint64_t write_count_;  // of services, which are the last steps
  ServiceLines lines_;
  AtomicFailures failures_;
  JsonArray results_;
  std::set<size_t> reported_;
  std::set<std::string> announced_;
  MonoTime last_step_;
};

}  // namespace

Result<bool> deploy_through_leader(const client::Client& client, const std::string& stack,
                                   const std::string& predecessor, const StackSteps& steps,
                                   const DeployOptions& options) {
  return LeaderProgress(client, stack, steps, options).run(predecessor);
}

}  // namespace panal::compose
