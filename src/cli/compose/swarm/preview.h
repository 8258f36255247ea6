// Previews a deployment. It runs the real deployment code and records its requests, which the daemon then
// tries on a copy of the swarm's state.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"

namespace panal::compose {

// A daemon that cannot try the requests causes a warning. The plan then lacks the restarts, the rejections
// and the new content of secrets.
Result<Plan> preview_deployment(const Context& ctx, const Project& project, DeployOptions options);

}  // namespace panal::compose
