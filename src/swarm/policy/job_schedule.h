// Starts the runs of jobs with the label panal.schedule. Each run is one iteration of the job.
// Service::schedule_cursor is written together with each run, so every scheduled time has at most one run,
// even across leader changes. Times that were missed while there was no leader are merged into a single run.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Starts the runs that are due. If a job is still running, its ConcurrencyPolicy decides.
void run_scheduled_jobs(Draft& draft);

}  // namespace panal
