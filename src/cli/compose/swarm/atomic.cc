#include "cli/compose/swarm/atomic.h"

#include <fmt/core.h>

#include <thread>

#include "base/terminal_text.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/service/outcome.h"
#include "client/stacks.h"
#include "client/swarm.h"

namespace panal::compose {

static constexpr Duration kOutcomePollInterval = 250ms;
// Outlasts the election of a leader and the restart of a daemon.
static constexpr Duration kDaemonOutageTimeout = 30s;

static Result<AtomicDeployment> wait_for_outcome(const client::StackApi& stack, const std::string& id,
                                                 AtomicFailures& failures) {
  for (MonoTime last_response = std::chrono::steady_clock::now();;
       std::this_thread::sleep_for(kOutcomePollInterval)) {
    const auto history = stack.history();
    const MonoTime now = std::chrono::steady_clock::now();
    if (!history) {
      const Code code = history.error().code;
      const bool is_final = code == Code::kForbidden || code == Code::kUnauthorized;
      if (!is_final && now - last_response < kDaemonOutageTimeout) continue;
      return fail(wrap("the swarm continues the deployment, but its result is unknown", history.error()));
    }
    failures.poll();
    last_response = std::chrono::steady_clock::now();
    if (!history->atomic || history->atomic->id != id)
      return AtomicDeployment{.state = AtomicState::kSuperseded};
    if (!history->atomic->is_active()) return *history->atomic;
  }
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

Result<> deploy_atomically(const client::Client& client, const std::string& stack, const std::string& id,
                           const DeployOptions& options, const AtomicSteps& steps, AtomicFailures& failures) {
  const client::StackApi api(client, stack);
  std::vector<std::string> pruned_ids;
  pruned_ids.reserve(steps.pruned_last.size());
  for (const auto& [name, service_id] : steps.pruned_last) pruned_ids.push_back(service_id);
  const auto report_failures = [&] {
    for (const std::string& line : failures.lines()) options.report_failure(line);
  };
  failures.poll();
  TRY(const bool swarm_prunes, api.begin_atomic(id, pruned_ids));
  if (!swarm_prunes)
    options.warn("A manager runs a release before 0.12.0, so this command must wait for the result to prune");
  if (const Result<> sent = steps.send(); !sent) {
    // Without this request, the leader rolls back once it has given up on the client.
    if (!api.set_atomic_state(id, AtomicState::kFailed, sent.error().message)) {
      report_failures();
      return sent;
    }
  } else {
    TRYV(api.set_atomic_state(id, AtomicState::kWatching));
    if (options.atomic == Atomic::kDetached && swarm_prunes) return {};
    options.report("Waiting for the services. If one fails, the swarm rolls the stack back.");
  }

  TRY(const AtomicDeployment outcome, wait_for_outcome(api, id, failures));
  if (outcome.state == AtomicState::kSucceeded) {
    for (const auto& [name, service_id] : steps.pruned_last) {
      if (!swarm_prunes) TRYV(ignore_not_found(client.services().remove(service_id)));
      options.report("Removing service " + name);
    }
    warn_about_left_data(client, stack, options);
    options.report("The deployment has succeeded.");
    return {};
  }
  if (outcome.state == AtomicState::kSuperseded)
    return fail(Code::kConflict, fmt::format("another request has changed the stack, so the swarm no longer "
                                             "watches this deployment and will not roll it back{}",
                                             pruned_ids.empty() ? "" : " or finish pruning"));
  report_failures();
  if (outcome.state == AtomicState::kRollbackFailed)
    return fail(Code::kConflict, "the deployment has failed: " + outcome.message);
  const std::string result =
      outcome.base_revision == 0
          ? fmt::format("The services of the new stack {} were removed.", stack)
          : fmt::format("The stack {} returns to revision {}.", stack, outcome.base_revision);
  return fail(Code::kConflict, kUpdateRolledBack,
              fmt::format("The deployment has failed: {}. {} Named volumes keep their current data.",
                          outcome.message, result));
}

}  // namespace panal::compose
