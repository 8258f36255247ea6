// The static rules, as nft text loaded once per namespace. Map elements are changed by sys/nft/elements only,
// so that a change costs the same with ten services and with ten thousand. Loading replaces a table whole, so
// it happens only where the table is absent, damaged or another version's.
#pragma once
#include <functional>
#include <string>
#include <string_view>

namespace panal::nft {

/// The interface group of Panal's bridges and of panal-gw. The rules recognize them by it.
constexpr unsigned kBridgeGroup = 0x4443;
/// The interface group of the bridge ports in networks with icc=false.
constexpr unsigned kIsolatedGroup = 0x4444;
/// Endpoint counts that have a chain of their own; larger services spread over the next of the wide ones.
constexpr int kExactChains = 64;

constexpr std::string_view kCommentPrefix = "panal-";
/// The node's: bridges, published ports, and what may be forwarded to containers.
std::string engine_table();
/// Drops frames between isolated bridge ports, except those that were sent to the gateway.
std::string isolation_table();
/// The comment that tells this text's version.
std::string version_comment_of(const std::string& text);
/// Sets of nodes that packets of the cluster's networks were sent to of late, by IPv4 and by IPv6.
constexpr const char *kSent4 = "sent4", *kSent6 = "sent6";
/// Addresses of IPv6 in the mesh: this, and that of IPv4.
constexpr std::string_view kMeshPrefix = "fd70:616e:616c::";
/// The node's side of the routing mesh: published ports lead into the sandbox. `data_port`: of packets
/// between nodes. Clients with an address in the ingress `subnet` are masqueraded, because the sandbox routes
/// that subnet to tasks.
struct SandboxAddress {
  std::string ipv4, ipv6;
};
std::string mesh_node_table(const SandboxAddress& sandbox, const std::string& subnet, int data_port);
/// The sandbox: to a task on any node, with the client's address kept. So a client may meet one task through
/// two nodes from one port of its own: connections of each node are a conntrack zone for themselves. Replies
/// bear the mark of the node where they came in, which chooses the neighbour they go to. What is meant for a
/// task that is gone is refused, or its client would wait.
///
/// A service's virtual IP on the ingress network leads to `node_side`, where its ports are published. UDP
/// clients with an address in one of the node's overlay subnets are masqueraded: a socket bound to 0.0.0.0
/// would send its response into that overlay network.
std::string mesh_sandbox_tables(const std::string& subnet, const std::string& node_side);
/// Number of slots of the chain that serves `endpoints` endpoints (1..64 exact, then 256, 1024, 4096).
int slots_for(size_t endpoints);
void for_each_slot_count(const std::function<void(int slots)>& fn);

}  // namespace panal::nft
