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

// Returns true if a user's command creates an overlay network. The leader commits such commands one at a
// time, because any two may have chosen the same subnet or VNI.
bool creates_overlay(const Command& command);
// Fails with out_of_sequence() if another network has taken a new overlay's VNI or addresses since the
// command was built. Only the leader checks this. A rule of the store would reject entries in older Raft
// logs.
Result<> recheck_new_overlays(const Store& store, const Command& command);

// Fails while a service or a task uses the network.
Result<Command> remove_network(const Context& context, const std::string& id);

}  // namespace panal::control
