// Creates a swarm of one node that other hosts cannot reach, and opens it when the user adds a node.
#pragma once
#include "client/client.h"

namespace panal::cli {

Result<> create_private_swarm(const client::Client& client);
// Gives a private swarm the address that `swarm init` would choose, and says so on stderr. It leaves any
// other swarm as it is.
Result<> open_private_swarm(const client::Client& client);

}  // namespace panal::cli
