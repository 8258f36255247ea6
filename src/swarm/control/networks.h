// Creates and removes swarm-scoped networks. An overlay network spans the nodes and gets its subnets here. A
// macvlan or ipvlan network, or one with --config-from, is only a definition that each node instantiates.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Creation has two steps, so that a retry keeps the ID. new_network() validates the request and assigns the
// ID.
Result<ClusterNetwork> new_network(const Context& context, Network requested);
// Allocates the subnets, the VNI and the encryption keys.
//
// The store's rules do not enforce a single ingress network, or a unique port for each encrypted network. The
// command for such a network therefore has a `base_index`: any concurrent write makes it fail with kConflict,
// and the caller must build it again.
Result<Command> create_network(const Context& context, ClusterNetwork network);

// Fails while a service or a task uses the network.
Result<Command> remove_network(const Context& context, const std::string& id);

}  // namespace panal::control
