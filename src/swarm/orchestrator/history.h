// What may be forgotten: tasks that are over, beyond what the swarm keeps of each slot; tasks of services
// that are gone.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

void prune_history(ServiceSlots& slots);
/// Tasks of services that are gone leave like others: out of the tables, stopped, then forgotten.
void remove_orphans(Draft& draft, const AgentProgress& agents);

}  // namespace panal
