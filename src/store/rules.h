// The invariants of the store that must hold under concurrent requests: names and published ports are unique,
// and the swarm has a manager. The API checks them early for a clear error, and Store::apply() checks them
// again atomically.
#pragma once
#include "store/store.h"

namespace panal {

// Fails if a user's change would violate an invariant.
Result<> check_change(const Store& store, const Change& change);
// Fails with SwarmKit's message if another service already publishes or requests one of the ports. Two
// host-mode ports may be equal, because their tasks can run on different nodes.
Result<> check_ports(const Store& store, const std::string& service_id, const std::vector<PortConfig>& ports);
// An object has changed since it was read. Nothing was written, so the caller can read it again and retry.
inline constexpr ErrorReason kOutOfSequence{"update out of sequence"};
std::unexpected<Error> out_of_sequence();

// Finds a network by ID or name. Returns null if there is none.
const ClusterNetwork* find_network(const Store& store, const std::string& name);
// Returns null if the ingress network has been removed.
const ClusterNetwork* find_ingress(const Store& store);
// Returns a task that prevents the removal of the network, or null. Tasks that are stopping or whose service
// is gone do not count, because their nodes keep the network until they exit. Neither do the attachments of
// ingress proxies.
const ClusterTask* find_task_using(const Store& store, const ClusterNetwork& network);
// Returns a service whose spec references the network.
const Service* find_service_using(const Store& store, const ClusterNetwork& network);

}  // namespace panal
