// Connects a task to the sandbox of the routing mesh (mesh_sandbox.h). The mesh keeps the client's address,
// so policy rules in the task's namespace must send the responses back into it.
#pragma once
#include "base/result.h"
#include "io/network_plans.h"

namespace panal {

// Creates a point-to-point veth pair between the sandbox and a task. It is the task's IPv4 default route
// until a network with a gateway replaces that. `subnet` is the ingress network's. This function blocks.
Result<> connect_task_to_mesh(const std::string& sandbox, const MeshAttachPlan& plan,
                              const std::string& subnet, int mtu);

// Returns the nftables rules that the task's namespace needs for UDP ports that the host publishes, too. The
// result is empty if it has no such port.
std::string shared_port_ruleset(const MeshAttachPlan& plan);

}  // namespace panal
