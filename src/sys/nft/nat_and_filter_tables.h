// The static nftables rules, as text that is loaded once per namespace. At run time only set elements change
// (sys/nft/elements.h), so the rules do not grow with the number of services. Loading replaces a whole table,
// so it happens only if the table is missing, damaged or from another version.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "io/packet_filters.h"

namespace panal::nft {

// The interface group of Panal's bridges and of panal-gw. The rules recognize them by it.
constexpr unsigned kBridgeGroup = 0x4443;
// The interface group of the bridge ports in networks with icc=false.
constexpr unsigned kIsolatedGroup = 0x4444;
// Each endpoint count up to this has its own chain. Larger services share a few wide chains; see slots_for().
constexpr int kExactChains = 64;

constexpr std::string_view kCommentPrefix = "panal-";
// The host's table for bridges, published ports and the filtering of forwarded traffic.
std::string engine_table();
// Drops frames between isolated bridge ports, except those that were sent to the gateway.
std::string isolation_table();
// The table in the sandbox of an overlay network on which containers exchange frames only with `proxies`.
std::string proxy_only_table(const OverlayProxies& proxies);
constexpr const char* kProxyOnlyTable = "proxy_only";
// The host's table that refuses connections to `ports` from other machines. `ports` must not be empty.
std::string local_ports_table(const std::string& name, const HostPortSet& ports);
// Returns the comment in a table's text, which identifies its version.
std::string version_comment_of(const std::string& text);
// The table in the namespace of the VXLAN sockets. Its two sets hold the nodes that recently received traffic
// from this node. With a `vpn_device`, it drops VXLAN packets that arrive elsewhere.
std::string peer_traffic_table(uint16_t data_port, const std::string& vpn_device);
constexpr const char *kSent4 = "sent4", *kSent6 = "sent6";
// An IPv6 address in the mesh is this prefix followed by the IPv4 address.
constexpr std::string_view kMeshPrefix = "fd70:616e:616c::";
// The addresses of the mesh sandbox, as seen from the host.
struct SandboxAddress {
  std::string ipv4, ipv6;
};
// The host's side of the routing mesh, which forwards published ports into the sandbox. Clients with an
// address in the ingress `subnet` are masqueraded, because the sandbox routes that subnet to tasks.
std::string mesh_node_table(const SandboxAddress& sandbox, const std::string& subnet);
// The sandbox's tables, which forward to a task on any node and preserve the client's address. A client may
// therefore reach one task through two nodes from the same source port, so each ingress node has its own
// conntrack zone. Replies carry the mark of their ingress node, which selects the next hop. Packets for a
// removed task are rejected, so that its clients do not wait.
//
// A service's virtual IP on the ingress network is forwarded to `node_side`, where its ports are published.
// UDP clients with an address in one of the node's overlay subnets are masqueraded, because a socket bound to
// 0.0.0.0 would send its response into that overlay network.
std::string mesh_sandbox_tables(const std::string& subnet, const std::string& node_side);
// The same without the steering table, as inputs to load in order. In a user namespace, nft cannot enlarge
// its socket's buffer for the whole table.
std::vector<std::string> mesh_sandbox_table_parts(const std::string& subnet, const std::string& node_side);
// The sandbox's table that addresses replies to their ingress node. mesh_sandbox_tables() includes it. It
// belongs to the VXLAN device, so it must be loaded again when the device is replaced.
std::string mesh_steering_table();
// Replaces mesh_steering_table() where the kernel rejects it: the egress hook needs Linux 5.16, and recent
// kernels forbid changing a MAC address in a user namespace. Routes then take replies to their ingress node,
// and these tables only clear the mark.
std::string mesh_routed_steering_tables();
// The table in the WireGuard tunnel's sandbox. Packets to the ports in `encrypted` pass only to and from the
// nodes in `permitted`. A relay forwards only between tunnel addresses.
std::string tunnel_table();
// Returns the number of slots in the chain for `endpoints` endpoints: the exact count up to 64, then 1024 for
// up to 256 endpoints, and 4096 for more. The load balancer picks a slot at random, and a map assigns an
// endpoint to each slot.
int slots_for(size_t endpoints);
// Calls `fn` with every slot count that has a chain.
void for_each_slot_count(const std::function<void(int slots)>& fn);

}  // namespace panal::nft
