// Describes the swarm's transport for /info and /swarm. A swarm that has always been plain adds nothing, so
// its responses are the same as Docker's.
#pragma once
#include <string>
#include <vector>

#include "base/json.h"

namespace panal {

class SwarmNode;

// Adds the transport to the Swarm object of /info, and to its Cluster if it has one.
void add_transport_info(const SwarmNode& swarm, JsonObject& info);
// Returns what a user should know about the transport: nodes that are not in the tunnel, and double
// encryption.
std::vector<std::string> transport_warnings(const SwarmNode& swarm);

}  // namespace panal
