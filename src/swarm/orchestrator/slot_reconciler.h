// Reconciles one slot of a replicated or global service. Each call takes one step towards a slot with a
// single task that is current, healthy and on an eligible node. It keeps a serving task for as long as the
// update order allows.
#pragma once
#include "swarm/orchestrator/replacement_gate.h"

namespace panal {

// Takes the next step for the slot. `budget` limits only the replacement of outdated tasks that still serve:
// a slot without a live task, or one that must leave its node, gets the current version regardless. The
// tasks of a singleton never overlap. A task that would stop before its replacement runs is only added to
// `replacements`, for gate_replacements().
void reconcile_slot(ServiceSlots& slots, UpdateBudget& budget, Slot& slot,
                    std::vector<Replacement>& replacements);
// Creates the slot's next task. Returns false if the restart policy does not allow another one.
bool create_next_task(ServiceSlots& slots, Slot& slot);

}  // namespace panal
