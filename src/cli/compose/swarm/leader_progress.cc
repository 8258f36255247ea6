#include "cli/compose/swarm/leader_progress.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/terminal_text.h"
#include "cli/compose/swarm/atomic_failures.h"
#include "cli/compose/swarm/polling.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_lines.h"
#include "cli/compose/swarm/service_wait.h"

namespace panal::compose {

namespace {

// Most deployments are applied sooner, and need no lines about their dependencies.
constexpr Duration kProgressDelay = 1s;

constexpr const char* kProjectWaitNotice =
    "Waiting for the services. If one fails, the deployment is undone.";

bool is_service_write(const StackStep& step) { return step.kind == StepKind::kService && !step.is_removal(); }

class LeaderProgress {
 public:
  // `is_awaited` says whether the leader knows that the client waits for the result of a plain deployment.
  LeaderProgress(const client::Client& client, const std::string& stack, const StackSteps& steps,
                 size_t service_count, bool is_awaited, const DeployOptions& options)
      : client_(client),
        stack_(stack),
        api_(client, stack),
        steps_(steps),
        options_(options),
        is_awaited_(is_awaited),
        write_count_(std::ranges::count_if(steps, is_service_write)),
        lines_(service_count, options.shows_progress),
        failures_(client, stack) {
    if (is_atomic()) failures_.poll();
  }

  // `results` has an entry for each step.
  Result<Outcome> follow(const std::string& id, JsonArray results) {
    results_ = std::move(results);
    started_ = last_step_ = last_progress_ = std::chrono::steady_clock::now();
    TRY(auto deployment,
        poll_deployment(api_, id, options_, std::bind_front(&LeaderProgress::observe, this)));
    deployment.write_count = steps_.empty() ? deployment.progress.size() : write_count_;
    const bool is_only_written = deployment.is_active() || (!awaits_result() && !is_atomic() &&
                                                            deployment.state == DeploymentState::kApplied);
    if (awaits_result())
      show_lines(deployment);
    else
      lines_.erase();
    for (const std::string& warning : deployment.warnings) options_.warn(escape_control_characters(warning));
    if (is_only_written && !is_undo_repeated(deployment)) return Outcome{};
    return report_outcome(client_, stack_, deployment, failures_.lines(), options_);
  }

 private:
  bool is_atomic() const { return options_.atomic != Atomic::kNo; }
  bool awaits_result() const { return is_atomic() ? options_.atomic != Atomic::kDetached : is_awaited_; }

  // A project's service has the name that its file gives it.
  std::string name_service(const std::string& name) const {
    return has_home_ && name.starts_with(stack_ + "_") ? name.substr(stack_.size() + 1) : name;
  }

  void report_step(size_t index) {
    if (!reported_.insert(index).second) return;
    lines_.erase();
    StackStep step = steps_[index];
    if (step.kind == StepKind::kService) step.name = name_service(step.name);
    const Json& result = results_[index];
    if (find_at(result, {"Error"})) return options_.warn(step.describe_skip(string_at(result, {"Error"})));
    if (step.kind == StepKind::kService || !step.current || bool_at(result, {"NewContent"}))
      options_.report(step.describe());
    for (const std::string& warning : strings_at(result, {"Warnings"})) options_.warn(warning);
  }

  // The leader may postpone a removal or drop it, so only the list shows which ones have happened.
  void report_removals() {
    std::vector<size_t> unreported;
    for (size_t i = 0; i < steps_.size(); ++i)
      if (steps_[i].is_removal() && !reported_.contains(i)) unreported.push_back(i);
    if (unreported.empty()) return;
    const auto services = client_.services().list(stack_filter(stack_));
    for (const size_t index : unreported)
      if (services && std::ranges::count(*services, steps_[index].current->id, &client::ServiceInfo::id) == 0)
        report_step(index);
  }

  void report_steps(const client::DeploymentInfo& deployment) {
    const bool is_complete =
        deployment.state == DeploymentState::kSucceeded || deployment.state == DeploymentState::kApplied;
    if (is_complete || deployment.has_displaced) report_removals();
    if (!is_complete && deployment.applied_steps == 0) return;
    for (size_t i = 0; i < steps_.size(); ++i)
      if (!steps_[i].is_removal() && i + write_count_ < steps_.size() + deployment.applied_steps)
        report_step(i);
  }

  void announce(const std::string& text) {
    if (!announced_.insert(text).second) return;
    lines_.erase();
    options_.report(escape_control_characters(text));
  }

  void show_lines(const client::DeploymentInfo& deployment) {
    for (const auto& [service, text] : deployment.progress) lines_.set(name_service(service), text);
    lines_.redraw();
  }

  // An undo never interrupts a job, but the client waits for that only until its timeout.
  Result<> report_awaited_job(const client::DeploymentInfo& deployment, MonoTime now) {
    const std::string job = name_service(deployment.running_job);
    announce(
        fmt::format("The rollback waits for the job {}. To stop that job, run: panal stack cancel --force {}",
                    job, stack_));
    if (options_.timeout == 0s || now - started_ < options_.timeout) return {};
    lines_.erase();
    return fail(Code::kTimeout,
                escape_control_characters(
                    fmt::format("the deployment has failed: {}; the {} undoes it once the job {} has ended",
                                deployment.failure.message, has_home_ ? "server" : "swarm", job)));
  }

  // Compose's --wait-timeout limits the time until the next service is ready.
  Result<> check_timeout(const client::DeploymentInfo& deployment, MonoTime now) {
    if (std::exchange(pending_count_, deployment.pending.size()) > deployment.pending.size())
      last_progress_ = now;
    const auto timeout = std::chrono::seconds(options_.wait_timeout_seconds);
    if (timeout == 0s || now - std::max(last_step_, last_progress_) <= timeout) return {};

    std::string awaited;
    if (deployment.is_active() && deployment.applied_steps < write_count_) {
      if (!api_.cancel(deployment.id, /*force=*/false))
        return {};  // It has just ended, or the next poll tries again.
      // If this request fails, the failure also raises an alert.
      (void)api_.acknowledge(deployment.id, Acknowledgment::kReceived);
      awaited = "the dependencies of " + steps_[steps_.size() - write_count_ + deployment.applied_steps].name;
    } else if (!deployment.pending.empty()) {
      awaited = deployment.pending.front();
      lines_.erase();
      if (const auto service = client_.services().inspect(awaited))
        for (const std::string& line : cli::explain_failure(client_, *service)) options_.report_failure(line);
    } else {
      return {};
    }
    return fail(Code::kTimeout,
                fmt::format("application not healthy after {}s: {}", timeout.count(), awaited));
  }

  Result<bool> observe(const client::DeploymentInfo& deployment) {
    const MonoTime now = std::chrono::steady_clock::now();
    has_home_ = deployment.plan.home.has_value();
    if (std::exchange(applied_steps_, deployment.applied_steps) != deployment.applied_steps) last_step_ = now;
    report_steps(deployment);
    if (is_atomic() && deployment.state != DeploymentState::kSucceeded) failures_.poll();
    if (!deployment.is_open() || is_undo_repeated(deployment)) return false;

    const bool is_applied = deployment.state == DeploymentState::kApplied ||
                            (is_atomic() && deployment.state == DeploymentState::kWatching &&
                             deployment.applied_steps == write_count_);
    if (is_applied && !awaits_result()) return false;
    if (is_applied && is_atomic()) announce(has_home_ ? kProjectWaitNotice : kAtomicWaitNotice);
    if (deployment.state == DeploymentState::kFailed && !deployment.running_job.empty())
      TRYV(report_awaited_job(deployment, now));
    TRYV(check_timeout(deployment, now));
    if (deployment.state == DeploymentState::kApplied || now - last_step_ >= kProgressDelay)
      show_lines(deployment);
    return true;
  }

  const client::Client& client_;
  const std::string& stack_;
  const client::StackApi api_;
  const StackSteps& steps_;
  const DeployOptions& options_;
  const bool is_awaited_;
  const uint64_t write_count_;  // of services, which are the last steps
  ServiceLines lines_;
  AtomicFailures failures_;
  JsonArray results_;
  std::set<size_t> reported_;
  std::set<std::string> announced_;
  bool has_home_ = false;
  uint64_t applied_steps_ = 0;
  size_t pending_count_ = 0;
  MonoTime started_, last_step_, last_progress_;
};

}  // namespace

Result<Outcome> deploy_through_leader(const client::Client& client, const std::string& stack, Turn& turn,
                                      const ProjectSteps& made, const DeployOptions& options) {
  const bool is_awaited = options.wait != WaitMode::kNo;
  JsonObject request{{"Steps", encode_steps(made.steps)},
                     {"Atomic", options.atomic != Atomic::kNo},
                     {"After", turn.predecessor()},
                     {"Ticket", turn.ticket()},
                     {"Wait", is_awaited},
                     {"IgnorePorts", options.ignores_ports},
                     {"Timeout", options.timeout.count()},
                     {"Verify", to_json(made.kept)}};
  if (!options.project.is_null()) request["Project"] = options.project;
  const size_t service_count = std::ranges::count_if(made.steps, is_service_write) + made.kept.size() +
                               array_at(options.project, {"Release", "Services"}).size();
  LeaderProgress progress(client, stack, made.steps, service_count, is_awaited, options);

  TRYV(check_is_not_cancelled(options));
  auto accepted = client::StackApi(client, stack).deploy(request, client::StackApi::Mode::kApply);
  if (!accepted && accepted.error().code == Code::kConflict)
    return fail(wrap("nothing was changed, because the turn was lost", accepted.error()));
  if (!accepted) {
    const auto hinted =
        std::ranges::find_if(made.steps, [](const StackStep& step) { return !step.hint.empty(); });
    if (hinted != made.steps.end()) accepted.error().message += hinted->hint;
    return fail(accepted.error());
  }
  turn.mark_used();
  if (options.atomic == Atomic::kUnattended) return Outcome{};
  return progress.follow(accepted->id, std::move(accepted->results));
}

Result<Outcome> follow_rollback(const client::Client& client, const std::string& stack, const std::string& id,
                                size_t service_count, const DeployOptions& options) {
  return LeaderProgress(client, stack, {}, service_count, options.wait != WaitMode::kNo, options)
      .follow(id, {});
}

}  // namespace panal::compose
