// Deletes tasks that are no longer needed: finished tasks beyond the history limit, and the tasks of removed
// services.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

// Trims each slot's finished tasks to the swarm's task history limit. It keeps the newest ones and, if there
// is room for two, the first failure of a crash loop. Regardless of that limit, it deletes the tasks of slots
// that were scaled away, except those that exited by themselves.
void prune_history(ServiceSlots& slots);
// Shuts down the tasks of removed services like any other: they are withdrawn from the endpoint tables,
// stopped, and then deleted. It also deletes attachments that have ended.
void remove_orphans(Draft& draft, const AgentProgress& agents);

}  // namespace panal
