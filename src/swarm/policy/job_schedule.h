// Starts the runs of jobs with the label panal.schedule. Service::schedule_cursor is written together with
// each run, so every scheduled time has one run, even across leader changes. Times that were missed while
// there was no leader are merged into a single run.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// A scheduled job runs on its schedule and on `--force`, but not on other updates.
bool has_schedule(const ServiceSpec& spec);
// Starts the schedule at `now` after a spec was written, unless the schedule is the same as in `before`.
void init_schedule(Service& service, const ServiceSpec* before, WallTime now);
// Starts the job's next iteration.
void start_job_run(Service& job, WallTime now);
// Returns the time of the job's next scheduled run.
std::optional<WallTime> next_job_run(const Service& job);
// Starts every run that is due.
void run_scheduled_jobs(Draft& draft);

}  // namespace panal
