// Starts a deployment: it plans and authorizes all of it before the first write, and hands it over to the
// leader.
#pragma once
#include "api/stacks/planner.h"

namespace panal::stacks {

struct StartedDeployment {
  std::string id;
  std::vector<Result<JsonObject>> results;  // one for each step
  bool is_handed_over = false;              // Otherwise it has failed, and its record says why.
};
// The request must have passed check_deploy_request(). If this fails with kConflict, nothing has changed, so
// the caller can plan again.
Task<Result<StartedDeployment>> deploy_stack(SwarmWriter& writer, std::string stack,
                                             const DeployRequest& request);

Task<Result<>> handle_stack_deploy(ApiDeps& deps, Call& call);

}  // namespace panal::stacks
