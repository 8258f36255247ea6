// Renders a deployment and its progress.
#pragma once
#include "access/rights.h"
#include "api/cluster/common.h"

namespace panal::stacks {

// Has only what the record has. The output of a failure has the access rules of logs.
JsonObject deployment_json(const StackDeployment& deployment, const access::Rights& rights);
// Returns a value that changes whenever deployment_json() does.
std::string deployment_version(const StackDeployment& deployment, const access::Rights& rights);

// Returns the stack's deployments with their progress: the one with this ID, or all if `id` is empty. In the
// list of all, only the open ones have progress.
Task<JsonArray> describe_deployments(ApiDeps& deps, ManagerPtr manager, const ApiUser* user,
                                     std::string stack, std::string id);

}  // namespace panal::stacks
