// Registers the routes that start, show, cancel and dismiss the deployments of a stack.
#pragma once
#include "api/api.h"

namespace panal::stacks {

void add_deployment_routes(Api& api);

}  // namespace panal::stacks
