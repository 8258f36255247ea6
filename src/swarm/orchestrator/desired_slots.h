// Which slots a service should have, in the order of their turns. Those that it should not have are given up.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

void want_replicas(ServiceSlots& slots);
/// One on each node that may run it.
void want_nodes(ServiceSlots& slots);

}  // namespace panal
