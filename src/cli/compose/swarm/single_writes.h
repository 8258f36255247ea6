// Carries out the steps of a deployment with one request each, where the leader cannot.
#pragma once
#include "cli/compose/swarm/stack_steps.h"

namespace panal::compose {

// Returns an ID for kDeploymentHeader.
std::string new_deployment_id();
// A rollback is an error with the reason kUpdateRolledBack.
Result<> deploy_with_single_writes(const client::Client& client, const std::string& stack,
                                   const StackSteps& steps, const DeployOptions& options);

}  // namespace panal::compose
