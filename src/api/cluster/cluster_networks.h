// The cluster's networks as the network resource shows them.
#pragma once
#include "api/api.h"
#include "node/swarm_node.h"

namespace panal {

struct NetworkWish {
  Network network;
  std::string scope;
  std::optional<bool> enable_ipv4, enable_ipv6;
};

std::vector<Network> cluster_networks(ApiParts& p);
Task<Result<std::string>> create_cluster_network(ApiParts& p, NetworkWish wish);
/// Waits so long for containers that are on their way out.
Task<Result<>> remove_cluster_network(ApiParts& p, std::string id, Duration patience);
/// Ports that the swarm publishes need an ingress network.
Result<> check_way_in(const Store& store, const ServiceSpec& spec);
/// False also where this node cannot know.
bool names_cluster_network(ApiParts& p, const std::string& name);
/// Whether the swarm may get a network of this name.
Result<> check_new_name(ApiParts& p, const std::string& name);
/// A network that each node makes for itself: macvlan, ipvlan, or by the settings of a configuration network.
Task<Result<std::string>> create_node_network(ApiParts& p, ManagerPtr m, NetworkWish wish);
/// A predefined network as services name it, on every node the same.
std::optional<Network> predefined_for_services(const ApiParts& p, const std::string& name);
/// Warns of the service's ingress ports that a process or a container already uses on this node.
std::vector<std::string> port_warnings(ApiParts& p, const ServiceSpec& spec);

}  // namespace panal
