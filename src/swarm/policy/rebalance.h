// Moves tasks to less loaded nodes, for example after a node joins or returns. Only one task in the whole
// swarm moves at a time, and its replacement starts first. A service's only task moves only if that is safe:
// two copies may overlap, and it has no local data.
//
// Services with the label panal.rebalance are rebalanced continuously. A user may also request a one-time
// rebalance (Service::rebalance), which starts immediately and ends when no move is left.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Fails with kInvalid and the reason if the service's tasks must not be moved.
Result<> check_rebalanceable(const Store& store, const Service& service);

void rebalance_services(Draft& draft, const AgentProgress& agents);

}  // namespace panal
