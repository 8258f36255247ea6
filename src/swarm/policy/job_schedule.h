// Jobs that run by a timetable (panal.schedule). A service remembers up to which moment its timetable has
// been followed: written together with the run, so that each moment has one, whoever leads. Moments that
// passed while nobody led have one run together. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

/// It runs when its timetable says so and when its user forces it, not with each change.
bool has_schedule(const ServiceSpec& spec);
/// A spec was written: the timetable counts from now on, unless it is the same as before.
void init_schedule(Service& service, const ServiceSpec* before, WallTime now);
/// The next iteration of a job.
void start_job_run(Service& job, WallTime now);
/// When its timetable lets it run next.
std::optional<WallTime> next_job_run(const Service& job);
/// Every run that is due.
void run_scheduled_jobs(Draft& draft);

}  // namespace panal
