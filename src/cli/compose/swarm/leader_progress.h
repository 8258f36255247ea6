// Reports the progress of a deployment that the leader carries out.
#pragma once
#include "cli/compose/swarm/stack_steps.h"
#include "client/stacks.h"

namespace panal::compose {

// Sends the steps, and returns false if another deployment than `predecessor` has come first. Otherwise, it
// waits until all are applied, or with Atomic::kAwaited for the verdict. A rollback is an error with the
// reason kUpdateRolledBack.
Result<bool> deploy_through_leader(const client::Client& client, const std::string& stack,
                                   const std::string& predecessor, const StackSteps& steps,
                                   const DeployOptions& options);

}  // namespace panal::compose
