#include "cli/stack/wait.h"

#include <algorithm>

#include "cli/command/session.h"
#include "cli/compose/swarm/removal.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/terminal/signals.h"

namespace panal::cli {

static int wait_for_services_in_turn(const client::Client& client,
                                     const std::vector<client::ServiceInfo>& services,
                                     const ServiceWaitOptions& options) {
  int exit_code = 0;
  for (const client::ServiceInfo& service : services) {
    const auto result = wait_for_service(client, service.id, options);
    if (!result) print_error(service.name + ": " + result.error().message);
    exit_code = std::max(exit_code, result.value_or(1));
  }
  return exit_code;
}

static Result<int> wait_for_services_together(const client::Client& client, const std::string& stack,
                                              const std::vector<client::ServiceInfo>& services,
                                              const ServiceWaitOptions& options) {
  std::vector<std::string> names;
  names.reserve(services.size());
  for (const client::ServiceInfo& service : services) names.push_back(service.name);
  std::ranges::sort(names);

  SignalPipe signals(SignalPipe::Set::kInterrupts);
  int signal_number = 0;
  const compose::StackWaitOptions wait{
      .policy = options.policy,
      .shows_progress = !options.quiet,
      .warn = [](const std::string& text) { print_error("WARNING: " + text); },
      .report_failure = print_error,
      .on_poll = [&]() -> Result<> {
        signal_number = signals.next();
        if (signal_number != 0) return fail(Code::kCancelled, "interrupted");
        return {};
      }};
  const auto errors = compose::wait_for_services(client, stack, names, wait);
  if (signal_number != 0) {
    print_background_notice("stack ps " + stack);
    return terminate_with_signal(signal_number);
  }
  if (!errors) return fail(errors.error());
  int exit_code = 0;
  for (const Error& error : *errors) {
    print_error(error.message);
    exit_code = std::max(exit_code, error.is(compose::kUpdateRolledBack) ? kRolledBackExitCode : 1);
  }
  return exit_code;
}

Result<int> wait_for_stack(const client::Client& client, const std::string& stack,
                           const ServiceWaitOptions& options, const std::set<std::string>* names) {
  // To the daemon, a listing without the status marks the start of a deployment.
  TRY(auto services, client.services().list_with_status(compose::stack_filter(stack)));
  std::erase_if(services, [names](const client::ServiceInfo& service) {
    return names && !names->contains(service.name);
  });
  if (options.policy.rules == WaitRules::kDocker) return wait_for_services_in_turn(client, services, options);
  return wait_for_services_together(client, stack, services, options);
}

}  // namespace panal::cli
