// Waits until a service has converged, and prints its progress to stderr as the Docker CLI does. An interrupt
// ends the wait but not the operation.
#pragma once
#include <functional>

#include "cli/service/wait_policy.h"
#include "client/swarm.h"

namespace panal::cli {

// With --wait, this code lets a script distinguish a rollback from other failures.
inline constexpr int kRolledBackExitCode = 2;

struct ServiceWaitOptions {
  bool quiet = false;
  WaitPolicy policy = {};
  // Lets --rebalance also wait for the tasks to move. It returns a progress line, or an empty string once the
  // condition holds.
  std::function<Result<std::string>(const client::ServiceInfo& service)> extra_condition = nullptr;
};

// Returns 0 if the service converged. With WaitRules::kDocker, it returns 0 after an interrupt and 1 after an
// automatic rollback. Otherwise, an interrupt terminates the process, and a rollback has its own code. Any
// other failure is an error. A failure or a rollback also prints the failed tasks.
Result<int> wait_for_service(const client::Client& client, const std::string& id,
                             const ServiceWaitOptions& options);

// Prints that the operation continues, and that `panal COMMAND` shows its progress.
void print_background_notice(const std::string& command);
// Ends a wait for which the exit code 0 would mean success. It returns only in PID 1 of a container, which
// survives the signal, and then returns the exit code.
int terminate_with_signal(int signal_number);

}  // namespace panal::cli
