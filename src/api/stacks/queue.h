// Registers the routes with which a client waits in the queue of a stack.
#pragma once
#include "api/api.h"

namespace panal::stacks {

void add_queue_routes(Api& api);

}  // namespace panal::stacks
