// Programs the kernel for the routing mesh. Each node has a sandbox namespace, and a routed VXLAN connects
// the sandboxes. Published ports are forwarded into the sandbox, and from there to a task on any node.
//
// The functions have no state. They block, and must be called in the host's namespace.
//
// A connection's ingress node is the node at which it entered the swarm, and through which its replies must
// return. A target is a task that serves a published port.
#pragma once
#include "io/network_plans.h"
#include "sys/network/vxlan_device.h"
#include "sys/nft/ruleset_inspection.h"

namespace panal {

// The host's end of the veth pair to the sandbox.
constexpr const char* kMeshGatewayInterface = "panal-gw";
// The host and the sandbox each have a table of this name.
inline const nft::TableName kMeshTable{nft::Family::kInet, "mesh"};
inline const nft::TableName kMeshSteeringTable{nft::Family::kNetdev, "steer"};

// These return input for nft. The tables have their elements, so that replacing them, as an upgrade may,
// neither resets nor refuses a connection.
std::string mesh_host_ruleset(const MeshTable& table);
std::string mesh_sandbox_ruleset(const MeshTable& table);
// The sandbox's tables in several smaller inputs, with only the elements that established connections need.
// The first deletes the steering table. Load that table last, because its presence shows that the rules are
// complete.
std::vector<std::string> mesh_sandbox_ruleset_parts(const MeshTable& table);
constexpr const char* kDeleteSteeringTable = "table netdev steer { }\ndelete table netdev steer\n";

VxlanDevice mesh_device(const std::string& sandbox, const MeshTable& table);

// Which parts of the mesh were already in place.
struct MeshStatus {
  bool rules = false, links = false;
  bool sandbox_rules = false;  // `rules` also covers those on the host.
};
// Creates the sandbox and its two interfaces unless they exist. The caller loads missing rules.
Result<MeshStatus> ensure_mesh_sandbox(const std::string& sandbox, const MeshTable& table);
// Like ensure_mesh_sandbox(), but it also restores the routes and neighbors. In the result, `links` covers
// them too, and `rules` is also false if an interface had to be created.
Result<MeshStatus> restore_mesh_links(const std::string& sandbox, const MeshTable& table);
// Deletes the sandbox and its interfaces. The caller deletes the host's nftables table.
Result<> delete_mesh_sandbox(const std::string& sandbox);

// The conntrack entries that a change of the table makes stale.
struct StaleMeshFlows {
  std::set<std::string> removed_targets;  // IPv4 and IPv6.
  std::set<uint16_t> new_udp_ports;       // conntrack remembers earlier datagrams to them as local.
};
// Returns the targets that `after` has lost and the UDP ports that it has gained. It does no I/O.
StaleMeshFlows stale_mesh_flows(const MeshTable& before, const MeshTable& after);
// Programs the routes and all nftables elements, and purges the stale flows.
Result<> program_mesh(const std::string& sandbox, const MeshTable& table, const StaleMeshFlows& stale);
// Programs only what belongs to the nftables rules, after they were reloaded.
Result<> program_mesh_elements(const std::string& sandbox, const MeshTable& table);

}  // namespace panal
