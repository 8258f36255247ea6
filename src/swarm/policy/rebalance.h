// Services that allow it (panal.rebalance) are spread again after a node has joined or come back: one task in
// the whole swarm at a time, the new one first. A single task moves only where nothing can be lost by it: its
// successor may run beside it, and it has no files of its own. A user may also ask for it once
// (Service::spreading): then it begins at once, and comes to an end. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

/// kInvalid for a service whose tasks stay where they are, with the reason.
Result<> check_rebalanceable(const Service& service);

void rebalance_services(Draft& draft, const AgentProgress& agents);

}  // namespace panal
