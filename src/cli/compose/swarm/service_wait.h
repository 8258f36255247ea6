// The client's own judge, which waits for several services of a stack at the same time. It serves where the
// leader has no result: with Docker, and between single writes.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/service/wait_policy.h"
#include "client/swarm.h"

namespace panal::compose {

// Waits for the stack's services, or only for those of `names` that exist. It reports each failure, and
// returns the highest exit code.
Result<int> wait_for_stack(const client::Client& client, const std::string& stack,
                           const std::set<std::string>* names, const cli::WaitPolicy& policy,
                           const DeployOptions& options);
// Waits by Compose's rules, and returns the first error. That of a rollback has the reason kUpdateRolledBack.
Result<> wait_in_deployment(const client::Client& client, const std::string& stack,
                            const std::vector<std::string>& names, cli::WaitGoal goal,
                            const DeployOptions& options, const std::function<void()>& on_poll = nullptr);

}  // namespace panal::compose
