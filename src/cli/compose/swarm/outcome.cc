#include "cli/compose/swarm/outcome.h"

#include <fmt/core.h>

#include "base/terminal_text.h"
#include "cli/compose/swarm/removal.h"
#include "cli/service/failure_report.h"
#include "cli/service/outcome.h"
#include "cli/service/progress.h"
#include "client/swarm.h"

namespace panal::compose {

namespace {

class OutcomeReport {
 public:
  OutcomeReport(const client::Client& client, const std::string& stack,
                const client::DeploymentInfo& deployment, const DeployOptions& options)
      : client_(client),
        stack_(stack),
        deployment_(deployment),
        options_(options),
        cause_(escape_control_characters(deployment.failure.message)) {}

  Result<> print(const std::vector<std::string>& failures) {
    switch (result()) {
      case DeploymentResult::kSucceeded:
        warn_about_left_data();
        if (deployment_.is_atomic()) options_.report("The deployment has succeeded.");
        return {};
      case DeploymentResult::kRestored:
        print_failed_tasks(failures);
        return fail(Code::kConflict, kUpdateRolledBack, describe_undo());
      case DeploymentResult::kSuperseded:
        return fail(Code::kConflict, describe_supersession());
      default:
        print_failed_tasks(failures);
        return fail(Code::kConflict, deployment_.is_atomic() ? explain_atomic_failure() : explain_failure());
    }
  }

 private:
  // A deployment that was sent in parts has only a state.
  DeploymentResult result() const {
    if (deployment_.result != DeploymentResult::kNone) return deployment_.result;
    switch (deployment_.state) {
      case DeploymentState::kSucceeded:
        return DeploymentResult::kSucceeded;
      case DeploymentState::kRolledBack:
        return DeploymentResult::kRestored;
      case DeploymentState::kSuperseded:
        return DeploymentResult::kSuperseded;
      default:
        return DeploymentResult::kFailed;
    }
  }

  // The deployment has succeeded, so a failed read only omits a warning.
  void warn_about_left_data() const {
    const auto services = client_.services().list(stack_filter(stack_));
    if (!services) return;
    for (const client::ServiceInfo& service : *services) {
      if (service.typed_spec.task.container.mounts.empty()) continue;
      const auto tasks = client_.tasks().list_up_to_date(service.id);
      const std::string warning = tasks ? cli::describe_volume_warnings(service, *tasks) : "";
      if (!warning.empty()) options_.warn(escape_control_characters(warning));
    }
  }

  void print_failed_tasks(std::vector<std::string> lines) {
    if (!deployment_.failure.service.empty())
      if (auto service = client_.services().inspect(deployment_.failure.service))
        failed_service_ = std::move(*service);
    // An undo has replaced the tasks that have failed.
    if (lines.empty() && failed_service_ && deployment_.state != DeploymentState::kRolledBack)
      lines = cli::explain_failure(client_, *failed_service_);
    if (lines.empty()) lines = format_failure_output(deployment_.failure);
    for (const std::string& line : lines) options_.report_failure(line);
  }

  std::string describe_undo() const {
    if (!deployment_.is_atomic())
      return fmt::format(
          "the update of service {} was rolled back: {}", deployment_.failure.service,
          failed_service_ ? escape_control_characters(failed_service_->update_message) : cause_);
    const char* kind = deployment_.plan.home ? "project" : "stack";
    const std::string undo =
        deployment_.base_revision == 0
            ? fmt::format("The services of the new {} {} were removed.", kind, stack_)
            : fmt::format("The {} {} returns to revision {}.", kind, stack_, deployment_.base_revision);
    return fmt::format("The deployment has failed: {}. {}{}", cause_, undo,
                       deployment_.has_returned_data ? "" : " Named volumes keep their current data.");
  }

  std::string describe_supersession() const {
    if (deployment_.has_plan()) return "the deployment has failed: " + cause_;
    return "another request has changed the stack, so the swarm no longer watches this deployment and "
           "will not roll it back or finish pruning";
  }

  std::string explain_atomic_failure() const {
    if (deployment_.undo_error.empty()) return "the deployment has failed: " + cause_;
    options_.warn("The deployment has failed: " + cause_ + ".");
    return "the undo is incomplete: " + escape_control_characters(deployment_.undo_error);
  }

  std::optional<int64_t> failed_job_exit_code() const {
    if (!failed_service_ || !failed_service_->is_job()) return std::nullopt;
    for (const client::TaskInfo& task :
         client_.tasks().list_up_to_date(failed_service_->id).value_or(std::vector<client::TaskInfo>()))
      if (task.id == deployment_.failure.task_id) return task.exit_code;
    return std::nullopt;
  }

  std::string explain_failure() const {
    const bool has_stopped = deployment_.state == DeploymentState::kStopped;
    // Scripts know Docker Compose's message.
    if (has_stopped || options_.wait == WaitMode::kCompose)
      if (const auto exit_code = failed_job_exit_code())
        return describe_failed_job(stack_, failed_service_->name, *exit_code);

    std::string message = has_stopped
                              ? fmt::format("the deployment has stopped after {} of {} services: {}",
                                            deployment_.applied_steps, deployment_.write_count, cause_)
                              : "the deployment has failed: " + cause_;
    if (failed_service_ && failed_service_->update_state == client::ServiceInfo::UpdateState::kPaused)
      message += paused_update_advice(failed_service_->name);
    return message;
  }

  const client::Client& client_;
  const std::string& stack_;
  const client::DeploymentInfo& deployment_;
  const DeployOptions& options_;
  const std::string cause_;
  std::optional<client::ServiceInfo> failed_service_;
};

}  // namespace

Result<Outcome> report_outcome(const client::Client& client, const std::string& stack,
                               const client::DeploymentInfo& deployment,
                               const std::vector<std::string>& failures, const DeployOptions& options) {
  const bool has_result = deployment.result != DeploymentResult::kNone;
  const Result<int> code =
      to_exit_code(OutcomeReport(client, stack, deployment, options).print(failures), options);
  // If this request fails, the failure also raises an alert.
  if (has_result && code != 0 && !options.is_cancelled())
    (void)client::StackApi(client, stack).acknowledge(deployment.id, Acknowledgment::kReceived);
  if (!code) return fail(code.error());
  return Outcome{*code, has_result};
}

Result<int> to_exit_code(const Result<>& result, const DeployOptions& options) {
  if (result) return 0;
  if (!result.error().is(kUpdateRolledBack)) return fail(result.error());
  (options.report_undo ? options.report_undo : options.warn)(result.error().message);
  return cli::kRolledBackExitCode;
}

std::vector<std::string> format_failure_output(const DeploymentFailure& failure) {
  cli::LastLines tail;
  tail.feed(failure.output.value_or(""));
  std::vector<std::string> lines = tail.lines();
  for (std::string& line : lines) line.insert(0, "  | ");
  return lines;
}

std::string describe_failed_job(const std::string& stack, const std::string& service, int64_t exit_code) {
  return fmt::format("service \"{}\" didn't complete successfully: exit {}", service.substr(stack.size() + 1),
                     exit_code);
}

std::string paused_update_advice(const std::string& service) {
  return "; deploy a corrected version, or run 'panal service rollback " + service + "'";
}

}  // namespace panal::compose
