// Selects the slots that a service should have, in update order, and removes all others.
//
// A slot holds the successive tasks of one replica, or of one node for a global service. The selected slots
// are stored in ServiceSlots::desired.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

// Selects one numbered slot for each replica.
void select_replicated_slots(ServiceSlots& slots);
// Selects one slot for each eligible node that is active. The slot of a node that is down, or eligible but
// paused, is neither selected nor removed.
void select_global_slots(ServiceSlots& slots);

}  // namespace panal
