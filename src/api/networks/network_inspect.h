// The sections of `docker network inspect` that a manager derives from the tasks on a swarm network.
#pragma once
#include "base/json.h"
#include "store/store.h"

namespace panal {

// Returns "Peers": the nodes that run a task on the network.
JsonArray network_peers(const Store& store, const std::string& network_id);
// Returns "Services" for --verbose. As in Docker, standalone containers are listed under an empty name.
JsonObject network_services(const Store& store, const std::string& network_id);

}  // namespace panal
