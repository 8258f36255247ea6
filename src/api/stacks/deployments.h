// Registers the routes that start, list and cancel the deployments of a stack.
#pragma once
#include "access/rights.h"
#include "api/api.h"

namespace panal {

// The output of a failure has the access rules of logs.
JsonObject deployment_json(const StackDeployment& deployment, const access::Rights& rights);
void add_deployment_routes(Api& api);

}  // namespace panal
