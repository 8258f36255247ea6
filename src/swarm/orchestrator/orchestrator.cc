#include "swarm/orchestrator/orchestrator.h"

#include "swarm/orchestrator/desired_slots.h"
#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/jobs.h"
#include "swarm/orchestrator/slot_reconciler.h"

namespace panal {

static void tend_service(ServiceSlots& slots) {
  if (slots.service.spec.mode == ServiceMode::kGlobal)
    want_nodes(slots);
  else
    want_replicas(slots);
  if (!judge(slots)) return;
  Places places(slots);
  for (Slot* slot : slots.wanted) tend(slots, places, *slot);
  finish(slots);
  forget(slots);
}

void orchestrate(Draft& draft, const Situation& situation) {
  for (const auto& id : draft.looked_at()) {
    const Service* service = draft.service(id);
    if (!service || !draft.may_change(id)) continue;
    ServiceSlots slots(draft, situation, *service);
    if (is_job(slots.service.spec.mode))
      tend_job(slots);
    else
      tend_service(slots);
  }
}

}  // namespace panal
