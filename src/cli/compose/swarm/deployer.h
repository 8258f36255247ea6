// Deploys a project to a swarm as a stack with the project's name. It creates or updates the networks,
// secrets and configs, and then the services in dependency order.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"

namespace panal::compose {

// Returns the exit code, and has reported the reason unless that is 0. It is 2 if an awaited service or an
// atomic deployment was rolled back. Most other failures are errors.
Result<int> deploy_stack(const Context& ctx, const Project& project, const DeployOptions& options);
Result<Plan> preview_deployment(const Context& ctx, const Project& project, const DeployOptions& options);

}  // namespace panal::compose
