// Creates the macvlan and ipvlan interfaces of containers, which share a parent interface of the host.
#pragma once
#include "io/kernel_network.h"

namespace panal {

// Creates `plan.name` in the container's namespace. Blocking, in the host's namespace.
Result<> attach_to_parent(const AttachPlan& plan, int container_ns);

}  // namespace panal
