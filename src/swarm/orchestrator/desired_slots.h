// Which slots a service should have, in the order of their turns. Those that it should not have are given up.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

void select_replicated_slots(ServiceSlots& slots);
/// One on each node that may run it.
void select_global_slots(ServiceSlots& slots);

}  // namespace panal
