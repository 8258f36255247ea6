// One slot's next step: what stands in it, what replaces it, and when.
#pragma once
#include "swarm/orchestrator/rollout.h"

namespace panal {

void reconcile_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot);
/// A task after those that are over. False when the restart policy is done with the slot.
bool create_next_task(ServiceSlots& slots, Slot& slot);

}  // namespace panal
