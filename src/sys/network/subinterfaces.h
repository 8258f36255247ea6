// Containers' interfaces that share one of the host's, without a bridge: macvlan, ipvlan.
#pragma once
#include "io/kernel_network.h"

namespace panal {

/// Makes plan.name in the container's namespace. On a thread of the pool, in the node's namespace.
Result<> attach_to_parent(const AttachPlan& plan, int container_ns);

}  // namespace panal
