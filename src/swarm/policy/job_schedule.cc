#include "swarm/policy/job_schedule.h"

#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/policies.h"
#include "swarm/spec/rehearsal.h"

namespace panal {

// Managers' clocks differ by less than this. A cursor that is further ahead means that the clock was set
// back.
static constexpr Duration kMaxClockSkew = 1h;

static bool is_run_in_progress(const Draft& draft, const Service& job) {
  return std::ranges::any_of(draft.tasks_of(job.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *draft.task(id);
    return task.spec_version == job.spec_version && should_run(task) && !is_terminal(task.status.state);
  });
}

// Starts a run if a scheduled time lies between the job's cursor and now, and advances the cursor. After the
// clock was set back, it only resets the cursor.
static void run_if_due(Draft& draft, Service job, const JobSchedule& schedule) {
  const std::string id = job.meta.id;
  const bool clock_went_back = job.schedule_cursor > draft.now + kMaxClockSkew;
  if (!clock_went_back) {
    const auto next = schedule.cron.next(job.schedule_cursor);
    if (!next) return;
    if (*next > draft.now) return draft.wake_at(id, *next);
    const bool busy = is_run_in_progress(draft, job);
    // With kWait, the cursor stays, so the run remains due. With kSkip, it advances without a run.
    if (busy && schedule.concurrency == ConcurrencyPolicy::kWait) return;
    if (!busy || schedule.concurrency == ConcurrencyPolicy::kReplace) start_job_run(job, draft.now);
  }
  job.schedule_cursor = draft.now;
  draft.put(std::move(job));
}

void run_scheduled_jobs(Draft& draft) {
  if (is_rehearsal(draft.base)) return;
  for (const auto& id : draft.base.indexes.services_by_label(kScheduleLabel)) {
    const Service& job = *draft.service(id);
    if (!has_schedule(job.spec) || !draft.can_change(id)) continue;
    if (const auto policies = parse_policies(job.spec); policies && policies->schedule)
      run_if_due(draft, job, *policies->schedule);
  }
}

}  // namespace panal
