// Jobs: services whose tasks run to their end. Each write by a user begins an iteration, in which a
// replicated job brings `total_completions` tasks to a good end, `max_concurrent` of them at a time, and a
// global one a task on each node that may run it. What fails is tried again by the restart policy, what ended
// well never.
#pragma once
#include "swarm/orchestrator/service_slots.h"

namespace panal {

void reconcile_job(ServiceSlots& slots);

struct JobProgress {
  uint64_t running = 0, desired = 0, completed = 0;
};
JobProgress job_progress(const Store& store, const Service& job);

}  // namespace panal
