// Moves tasks to less loaded nodes, for example after a node joins or returns. The replacement of a task
// starts first, and only one is in progress in the whole swarm. A service's only task moves only if two
// copies may overlap and it has no local data. A task with a cluster volume is the exception: the volume is
// moved, and the task follows it after a short interruption.
//
// Services with the label panal.rebalance are rebalanced continuously. A user may also request a one-time
// rebalance (Service::rebalance), which starts immediately and ends when no move is left.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Fails with kInvalid and the reason if the service's tasks must not be moved.
Result<> check_rebalanceable(const Store& store, const Service& service);

// Takes at most one step: it starts one move, or ends a one-time rebalance.
void rebalance_services(Draft& draft, const AgentProgress& agents);

}  // namespace panal
