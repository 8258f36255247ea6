// The cluster's networks as the network resource shows them.
#pragma once
#include "api/api.h"
#include "node/swarm_node.h"

namespace panal {

struct NetworkCreateOptions {
  Network network;
  std::string scope;
  std::optional<bool> enable_ipv4, enable_ipv6;
};

std::vector<Network> cluster_networks(ApiDeps& deps);
Task<Result<std::string>> create_cluster_network(ApiDeps& deps, NetworkCreateOptions options);
/// Waits so long for containers that are on their way out.
Task<Result<>> remove_cluster_network(ApiDeps& deps, std::string id, Duration timeout);
/// Ports that the swarm publishes need an ingress network.
Result<> check_ingress_available(const Store& store, const ServiceSpec& spec);
/// False also where this node cannot know.
bool is_cluster_network_name(ApiDeps& deps, const std::string& name);
/// Whether the swarm may get a network of this name.
Result<> check_network_name(ApiDeps& deps, const std::string& name);
/// A network that each node makes for itself: macvlan, ipvlan, or by the settings of a configuration network.
Task<Result<std::string>> create_node_local_network(ApiDeps& deps, ManagerPtr manager,
                                                    NetworkCreateOptions options);
/// A predefined network as services name it, on every node the same.
std::optional<Network> find_predefined_network(const ApiDeps& deps, const std::string& name);
/// Warns of the service's ingress ports that a process or a container already uses on this node.
std::vector<std::string> port_warnings(ApiDeps& deps, const ServiceSpec& spec);

}  // namespace panal
