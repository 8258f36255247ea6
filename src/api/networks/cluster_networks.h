// Lists, creates and removes swarm-scoped networks on behalf of the /networks routes.
#pragma once
#include "api/networks/network_request.h"
#include "node/swarm_node.h"

namespace panal {

// Returns the networks in the store, or none if this node is not a manager.
std::vector<Network> cluster_networks(ApiDeps& deps);
Task<Result<std::string>> create_cluster_network(ApiDeps& deps, Call& call, NetworkCreateOptions options);
// Removes the network from the store. It first waits up to `timeout` while a standalone container is attached
// to it, because that container may be detaching.
Task<Result<>> remove_cluster_network(ApiDeps& deps, Call& call, std::string id, Duration timeout);
// Keeps a new local network from taking the name of a swarm network. It is always false on a node that is not
// a manager, because that has no store.
bool is_cluster_network_name(ApiDeps& deps, const std::string& name);
// Returns the swarm-scoped view of a predefined network, which is the same on every manager.
std::optional<Network> find_predefined_network(const ApiDeps& deps, const std::string& name);

}  // namespace panal
