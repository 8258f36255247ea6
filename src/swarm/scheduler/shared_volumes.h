// Finds the services that mount the same `local` volumes. They see each other's files only on one node.
// Nothing here does I/O.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Returns the other services that mount the volume, except those that want no tasks or ignore their volumes.
std::vector<const Service*> find_volume_sharers(const Store& store, const std::string& volume,
                                                const std::string& service_name);

// Returns the services that share a volume with this one, and then those that share one with them, and so on.
std::vector<const Service*> find_volume_group(const Store& store, const ServiceSpec& spec);

// Returns the node of a task of the service that is starting or running, or null.
const Node* find_active_node(const Draft& draft, const Service& service);

}  // namespace panal
