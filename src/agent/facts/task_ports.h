// Finds the ports of this node's tasks that their containers' records do not have. This code does no I/O.
#pragma once
#include "swarm/assignments.h"

namespace panal {

// Returns the TCP ports in the routing mesh, by task ID. They come from the service, because they can change
// without a new task. A task that may have routes that this node does not know has an entry even without such
// a port.
std::map<std::string, std::set<uint16_t>> collect_task_ports(const Assignments& assignments);

}  // namespace panal
