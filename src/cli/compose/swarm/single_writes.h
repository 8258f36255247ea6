// Carries out the steps of a deployment with one request each, where the leader cannot.
#pragma once
#include "cli/compose/swarm/outcome.h"

namespace panal::compose {

// Without kDeploymentHeader, the daemon would take a listing of the stack for the start of `docker stack
// deploy`.
client::Client with_new_deployment_id(const client::Client& client);
Result<Outcome> deploy_with_single_writes(const client::Client& client, const std::string& stack,
                                          const StackSteps& steps, const DeployOptions& options);

}  // namespace panal::compose
