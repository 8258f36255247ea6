// The IPv6 configuration of the routing mesh, in which each IPv6 address is derived from an IPv4 address. The
// functions do nothing in a namespace without IPv6. Blocking, in the calling thread's namespace.
//
// The parameters `hop`, `task` and `gateway` are IPv4 addresses, and `device` is an interface name.
#pragma once
#include "io/kernel_network.h"
#include "sys/netlink/rtnl.h"

namespace panal::mesh6 {

constexpr const char *kNodeSide = "fd70:616e:616c:1::1", *kSandboxSide = "fd70:616e:616c:1::2";
constexpr uint32_t kReplyTable = 100;  // In a task's namespace, it routes replies into the mesh.

// Returns the mesh prefix followed by the IPv4 address, or an empty string if the address is invalid.
std::string ipv6_of(const std::string& ipv4);
// Returns whether this namespace has IPv6.
bool is_available();
// Returns whether this namespace has a global IPv6 address other than the mesh's. Without one, the mesh does
// not enable IPv6 forwarding on the host.
bool has_global_address();

// In the host's namespace, configures the host's end of the veth pair to the sandbox.
Result<> configure_node(Rtnl& rtnl);
// In the sandbox, configures its interfaces and the return route to the ingress node. `hop` and `mac` are the
// placeholder next hop, which an egress rule replaces with that node.
Result<> configure_sandbox(Rtnl& rtnl, const MeshTable& table, const std::string& hop,
                           const std::string& mac);
// The MAC addresses of the kernel's neighbors, by IP address.
using NeighborTable = std::map<std::string, std::string>;
bool has_neighbor(const NeighborTable& neighbors, const std::string& address, const std::string& mac);
// In the sandbox, programs the routes to tasks on other nodes.
Result<> program_routes(Rtnl& rtnl, const MeshTable& table, const NeighborTable& neighbors);
// These configure the two ends of the veth pair between the sandbox and a task. The task uses it only for
// responses, not as its IPv6 default route.
Result<> add_sandbox_end(Rtnl& rtnl, const std::string& device, const std::string& task);
Result<> add_task_end(Rtnl& rtnl, const std::string& device, const std::string& task,
                      const std::string& gateway);

}  // namespace panal::mesh6
