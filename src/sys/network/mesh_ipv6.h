// The mesh's part in IPv6: each address there has one of IPv6 that follows from it. Where the kernel has no
// IPv6, nothing of it is made. Blocking, in the calling thread's namespace.
#pragma once
#include "io/kernel_network.h"
#include "sys/netlink/rtnl.h"

namespace panal::mesh6 {

constexpr const char *kNodeSide = "fd70:616e:616c:1::1", *kSandboxSide = "fd70:616e:616c:1::2";

std::string ipv6_of(const std::string& ipv4);
/// Is there IPv6 in this namespace?
bool is_available();
/// Whether this namespace has a global IPv6 address other than the mesh's.
bool has_global_address();

/// In the node's namespace: its end of the way into the sandbox.
Result<> configure_node(Rtnl& rtnl);
/// In the sandbox: its ends, and the way back to the node where a client came in. `hop`: see mesh.cc.
Result<> configure_sandbox(Rtnl& rtnl, const MeshTable& table, const std::string& hop,
                           const std::string& mac);
/// Addresses of neighbours with their MACs, as the kernel has them.
using NeighborTable = std::map<std::string, std::string>;
bool has_neighbor(const NeighborTable& neighbors, const std::string& address, const std::string& mac);
/// In the sandbox: the ways to tasks on other nodes.
Result<> program_routes(Rtnl& rtnl, const MeshTable& table, const NeighborTable& neighbors);
/// In the sandbox, and in a task's own namespace: the two ends between them. A task answers over the mesh,
/// and has no other way out over IPv6 by it.
Result<> add_sandbox_end(Rtnl& rtnl, const std::string& device, const std::string& task);
Result<> add_task_end(Rtnl& rtnl, const std::string& device, const std::string& task,
                      const std::string& gateway);

}  // namespace panal::mesh6
