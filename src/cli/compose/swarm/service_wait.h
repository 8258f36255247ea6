// Waits for several services of a stack at the same time: for `stack deploy --wait`, `stack rollback`,
// `compose up --swarm` and the conditions of `depends_on`.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/service/wait_policy.h"
#include "client/swarm.h"

namespace panal::compose {

inline constexpr ErrorReason kUpdateRolledBack{"the update was rolled back"};

struct StackWaitOptions {
  cli::WaitPolicy policy = {};
  bool shows_progress = false;  // a line for each service, on stderr
  // The longest time until the next service has finished, without the monitor period. 0 is unlimited.
  std::chrono::seconds timeout = {};
  MessageSink warn = nullptr;
  MessageSink report_failure = nullptr;         // receives the lines about failed tasks; unset: none are read
  std::function<Result<>()> on_poll = nullptr;  // An error ends the wait.
};

// Returns Docker Compose's message, with the service's name in the file.
std::string describe_failed_job(const std::string& stack, const std::string& service, int64_t exit_code);

// A service that loses a task after it has converged is awaited again.
// Returns an error for each service that has failed, in the order of `names`. That of a rollback has the
// reason kUpdateRolledBack. With WaitRules::kCompose, the wait ends once the first error is known.
Result<std::vector<Error>> wait_for_services(const client::Client& client, const std::string& stack,
                                             const std::vector<std::string>& names,
                                             const StackWaitOptions& options);
// The same by Compose's rules, with the first error.
Result<> wait_in_deployment(const client::Client& client, const std::string& stack,
                            const std::vector<std::string>& names, cli::WaitGoal goal,
                            const DeployOptions& options, const std::function<void()>& on_poll = nullptr);

}  // namespace panal::compose
