// Turns the end of a deployment into output and an exit code. The leader has judged it, and this code judges
// nothing.
#pragma once
#include "cli/compose/swarm/options.h"
#include "client/stacks.h"

namespace panal::compose {

inline constexpr ErrorReason kUpdateRolledBack{"the update was rolled back"};

constexpr const char* kAtomicWaitNotice =
    "Waiting for the services. If one fails, the swarm rolls the stack back.";

struct Outcome {
  int exit_code = 0;       // 0 or cli::kRolledBackExitCode; any other failure is an error
  bool is_judged = false;  // Otherwise, the services are only written, and may not work.
};

// Whether the leader keeps repeating an undo that has failed. No client waits for that.
inline bool is_undo_repeated(const client::DeploymentInfo& deployment) {
  return deployment.is_active() && deployment.result == DeploymentResult::kFailed;
}

// Reports a deployment that has ended, and informs the swarm that a failure has reached its user. `failures`
// describes the failed tasks that the client has seen.
Result<Outcome> report_outcome(const client::Client& client, const std::string& stack,
                               const client::DeploymentInfo& deployment,
                               const std::vector<std::string>& failures, const DeployOptions& options);
// Reports an error with the reason kUpdateRolledBack, and returns its exit code.
Result<int> to_exit_code(const Result<>& result, const DeployOptions& options);

// Returns the failed task's last lines, ready for a terminal.
std::vector<std::string> format_failure_output(const DeploymentFailure& failure);
// Returns Docker Compose's message, with the service's name in the file.
std::string describe_failed_job(const std::string& stack, const std::string& service, int64_t exit_code);
// Returns what a user can do about a service whose update has paused.
std::string paused_update_advice(const std::string& service);

}  // namespace panal::compose
