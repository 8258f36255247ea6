// Lists, creates and removes swarm-scoped networks on behalf of the /networks routes.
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
// Waits up to `timeout` for containers that are still detaching from the network.
Task<Result<>> remove_cluster_network(ApiDeps& deps, std::string id, Duration timeout);
// Fails if the service publishes ingress ports and the swarm has no ingress network.
Result<> check_ingress_available(const Store& store, const ServiceSpec& spec);
// Always false on a node that is not a manager, because it has no store.
bool is_cluster_network_name(ApiDeps& deps, const std::string& name);
// Checks that the name is valid, and that no local or swarm network has it.
Result<> check_network_name(ApiDeps& deps, const std::string& name);
// Creates a swarm network that each node instantiates locally: macvlan, ipvlan, or one that uses a
// config-only network.
Task<Result<std::string>> create_node_local_network(ApiDeps& deps, ManagerPtr manager,
                                                    NetworkCreateOptions options);
// Returns the swarm-scoped view of a predefined network, which is the same on every manager.
std::optional<Network> find_predefined_network(const ApiDeps& deps, const std::string& name);
/// Warns of the service's ingress ports that a process or a container already uses on this node.
std::vector<std::string> port_warnings(ApiDeps& deps, const ServiceSpec& spec);

}  // namespace panal
