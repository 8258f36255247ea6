// Services -> tasks: replicas, global placement, jobs, restarts, rolling updates and rollback, draining
// nodes, history. Pure and level-triggered: it may run at any time and, once its changes hold, finds nothing
// more to do.
//
// Each decision has its file: which slots there should be (wanted.h, jobs.h), what a slot does next (tend.h),
// whether it gets another task (restart.h), whose turn it is in an update (rollout.h), what is forgotten
// (history.h).
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

/// For the services that the draft looks at.
void orchestrate(Draft& draft, const AgentProgress& agents);

}  // namespace panal
