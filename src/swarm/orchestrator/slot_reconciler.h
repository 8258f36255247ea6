// One slot's next step: what stands in it, what replaces it, and when.
#pragma once
#include "swarm/orchestrator/rollout.h"

namespace panal {

void tend(ServiceSlots& slots, Places& places, Slot& slot);
/// A task after those that are over. False when the restart policy is done with the slot.
bool make_next(ServiceSlots& slots, Slot& slot);

}  // namespace panal
