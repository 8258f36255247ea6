// The sections of `docker network inspect` that are derived from the endpoints and the tasks on a network.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

// Returns "Peers": the nodes that run a task on the network.
JsonArray network_peers(const Store& store, const std::string& network_id);
// Returns "Services" for --verbose. As in Docker, standalone containers are listed under an empty name.
JsonObject network_services(const Store& store, const std::string& network_id);
// Returns the addresses that the swarm has allocated on an overlay network.
std::vector<std::string> allocated_addresses(const Store& store, const Network& network);
// Returns "Status": the usage of each subnet. `addresses` are those of the endpoints, and may be empty
// strings.
JsonObject network_status(const Network& network, const std::vector<std::string>& addresses);

}  // namespace panal
