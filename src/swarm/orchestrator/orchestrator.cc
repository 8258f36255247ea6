#include "swarm/orchestrator/orchestrator.h"

#include "swarm/orchestrator/desired_slots.h"
#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/slot_reconciler.h"

namespace panal {

static void reconcile_service(ServiceSlots& slots) {
  if (slots.service.spec.mode == ServiceMode::kGlobal)
    select_global_slots(slots);
  else
    select_replicated_slots(slots);
  // After an automatic rollback, the spec has changed, so the next pass starts over.
  if (!evaluate_rollout(slots)) return;
  // This limits how many slots may update at once to the update's parallelism.
  UpdateBudget budget(slots);
  std::vector<Replacement> replacements;
  for (Slot* slot : slots.desired) reconcile_slot(slots, budget, *slot, replacements);
  if (!gate_replacements(slots, budget, replacements)) return;
  complete_rollout(slots);
  prune_history(slots);
}

void orchestrate(Draft& draft, const AgentProgress& agents) {
  for (const auto& id : draft.subjects()) {
    const Service* service = draft.service(id);
    if (!service || !draft.can_change(id)) continue;
    ServiceSlots slots(draft, agents, *service);
    if (is_job(slots.service.spec.mode))
      reconcile_job(slots);
    else
      reconcile_service(slots);
  }
}

}  // namespace panal
