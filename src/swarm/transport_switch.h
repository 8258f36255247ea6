// The leader's decisions about the transport: when a switch between plain and WireGuard moves to its next
// phase or is abandoned, and which manager is the relay. They depend only on the store, so a new leader
// continues where the previous one stopped. Nodes that are down do not delay a switch; they catch up when
// they return.
//
// The relay forwards the packets between nodes that have no direct WireGuard path.
// docs/internals/transport.md describes the phases.
#pragma once
#include "store/store.h"

namespace panal {

// Returns the settings that start a switch to `target`, or reverse the one in progress. They are unchanged if
// the swarm already has that target. Fails if a node's release lacks the transport.
Result<TransportSettings> request_transport(const Store& store, TransportKind target);

// Returns the settings that the swarm should have now. `phase_age` is how long this leader has seen the
// current generation.
TransportSettings reconcile_transport(const Store& store, Duration phase_age);

// Returns a node that has not completed the current phase of a switch, or null.
const Node* find_pending_node(const Store& store);
// Returns how long nodes may take to complete a phase.
Duration transport_phase_timeout(const Store& store);

}  // namespace panal
