// The allocator assigns subnets to networks, virtual IPs and published ports to services, addresses to tasks,
// and mesh indices to nodes. It never assigns a value twice while its holder exists. Free values are derived
// from the store's objects rather than from counters, so a new leader needs no other state.
//
// A mesh index is a node's unique number in the routing mesh.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// The default name of the routing mesh's network, which is unrelated to the HTTP ingress.
constexpr const char* kIngressName = "ingress";
constexpr uint32_t kFirstVni = 4097, kVniCount = 0xfff000 - kFirstVni, kFirstIngressPort = 30000,
                   kLastIngressPort = 32767;

// Allocates whatever the draft's subjects still lack. A task that cannot be allocated stays new, with the
// reason in its status. `nodes` lists the nodes that may lack a mesh index or address; those that have both
// are removed from it.
void allocate(Draft& draft, std::set<std::string>& nodes);

// Chooses a VNI and subnets for a new overlay network, or validates the requested subnets. A default subnet
// avoids the nodes' addresses and routes and `local_routes`, as long as the address pool has room elsewhere.
// `prefix` overrides the swarm's length of default subnets.
Result<> choose_overlay_subnet(const Store& store, ClusterNetwork& network,
                               const std::vector<std::string>& local_routes = {},
                               std::optional<int> prefix = std::nullopt);
// Returns true if the spec publishes a port through the routing mesh. This is unrelated to the HTTP ingress.
bool uses_routing_mesh(const ServiceSpec& spec);

}  // namespace panal
