// The orchestrator turns services into tasks. It handles replicas, global placement, jobs, restarts, rolling
// updates, rollbacks, node drains and task history. It is pure and level-triggered: it may run at any time,
// and has nothing more to do once its changes are applied.
//
// It selects the slots that a service should have. Each other decision has its own file:
// - jobs.h: which slots a job should have
// - slot_reconciler.h: the next step of one slot
// - rolling_update.h: how many slots may update at once, and whether an update has failed
// - history.h: which finished tasks are deleted
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Reconciles the services among the draft's subjects.
void orchestrate(Draft& draft, const AgentProgress& agents);

}  // namespace panal
