#include "cli/compose/swarm/outcome.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>

#include "base/terminal_text.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/service/failures.h"
#include "cli/service/outcome.h"
#include "client/swarm.h"

namespace panal::compose {

static constexpr Duration kFirstOutcomePoll = 10ms, kOutcomePollInterval = 250ms;
// Outlasts the election of a leader and the restart of a daemon.
static constexpr Duration kDaemonOutageTimeout = 30s;

static Result<client::DeploymentInfo> read_deployment(const client::StackApi& api, const std::string& id) {
  TRY(auto list, api.deployments());
  if (!list) {
    TRY(const client::StackHistoryInfo history, api.history());
    list.emplace(1, history.atomic.value_or(client::DeploymentInfo{}));
  }
  const auto found = std::ranges::find(*list, id, &StackDeployment::id);
  return found == list->end() ? client::DeploymentInfo{{.state = DeploymentState::kSuperseded}} : *found;
}

Result<client::DeploymentInfo> follow_deployment(const client::StackApi& api, const std::string& id,
                                                 const DeploymentObserver& observe) {
  MonoTime last_response = std::chrono::steady_clock::now();
  for (Duration delay = kFirstOutcomePoll;; delay = std::min(delay * 3 / 2, kOutcomePollInterval)) {
    std::this_thread::sleep_for(delay);
    const auto deployment = read_deployment(api, id);
    if (!deployment) {
      const bool is_final =
          client::is_daemon_response(deployment.error()) && deployment.error().code == Code::kInvalid;
      if (!is_final && std::chrono::steady_clock::now() - last_response < kDaemonOutageTimeout) continue;
      return fail(wrap("the swarm continues the deployment, but its result is unknown", deployment.error()));
    }
    TRY(const bool continues, observe ? observe(*deployment) : true);
    if (!continues || !deployment->is_active()) return deployment;
    last_response = std::chrono::steady_clock::now();
  }
}

Result<std::optional<std::string>> wait_for_turn(const client::Client& client, const std::string& stack,
                                                 const MessageSink& report) {
  const client::StackApi api(client, stack);
  for (;;) {
    TRY(const auto list, api.deployments());
    if (!list) return std::nullopt;
    if (list->empty()) return "";
    const StackDeployment& last = list->back();
    if (!last.is_active()) return last.id;
    report(escape_control_characters(
        fmt::format("Waiting for the deployment that {} started at {}. To end it, run: panal stack cancel {}",
                    last.user.empty() ? "another client" : "user " + last.user,
                    rfc3339(std::chrono::floor<std::chrono::seconds>(last.started)), stack)));
    if (const auto ended = follow_deployment(api, last.id, nullptr); !ended)
      return fail(wrap("nothing was changed, because another deployment came first", ended.error()));
  }
}

std::vector<std::string> format_failure_output(const DeploymentFailure& failure) {
  cli::LastLines tail;
  tail.feed(failure.output.value_or(""));
  std::vector<std::string> lines = tail.lines();
  for (std::string& line : lines) line.insert(0, "  | ");
  return lines;
}

// The deployment has succeeded, so a failed read only omits a warning.
static void warn_about_left_data(const client::Client& client, const std::string& stack,
                                 const DeployOptions& options) {
  const auto services = client.services().list(stack_filter(stack));
  if (!services) return;
  for (const client::ServiceInfo& service : *services) {
    if (service.typed_spec.task.container.mounts.empty()) continue;
    const auto tasks = client.tasks().list_up_to_date(service.id);
    const std::string warning = tasks ? cli::describe_volume_warnings(service, *tasks) : "";
    if (!warning.empty()) options.warn(escape_control_characters(warning));
  }
}

Result<> report_atomic_outcome(const client::Client& client, const std::string& stack,
                               const StackDeployment& outcome, const std::vector<std::string>& failures,
                               const DeployOptions& options) {
  for (const std::string& warning : outcome.warnings) options.warn(escape_control_characters(warning));
  if (outcome.state == DeploymentState::kSucceeded) {
    warn_about_left_data(client, stack, options);
    options.report("The deployment has succeeded.");
    return {};
  }
  const std::string cause = escape_control_characters(outcome.failure.message);
  if (outcome.state == DeploymentState::kSuperseded && !outcome.has_plan())
    return fail(Code::kConflict,
                "another request has changed the stack, so the swarm no longer watches this deployment and "
                "will not roll it back or finish pruning");
  for (const std::string& line : failures.empty() ? format_failure_output(outcome.failure) : failures)
    options.report_failure(line);
  if (outcome.state != DeploymentState::kRolledBack)
    return fail(Code::kConflict, "the deployment has failed: " + cause);
  const std::string result =
      outcome.base_revision == 0
          ? fmt::format("The services of the new stack {} were removed.", stack)
          : fmt::format("The stack {} returns to revision {}.", stack, outcome.base_revision);
  return fail(
      Code::kConflict, kUpdateRolledBack,
      fmt::format("The deployment has failed: {}. {} Named volumes keep their current data.", cause, result));
}

}  // namespace panal::compose
