#include "swarm/policy/job_schedule.h"

#include "swarm/orchestrator/service_slots.h"
#include "swarm/spec/policies.h"

namespace panal {

// Managers' clocks differ by less than this. A cursor that is further ahead means that the clock was set
// back.
static constexpr Duration kMaxClockSkew = 1h;

static std::string schedule_label(const ServiceSpec& spec) {
  const auto label = spec.labels.find(kScheduleLabel);
  return label == spec.labels.end() || !is_job(spec.mode) ? "" : label->second;
}

bool has_schedule(const ServiceSpec& spec) { return !schedule_label(spec).empty(); }

void init_schedule(Service& service, const ServiceSpec* before, WallTime now) {
  const std::string schedule = schedule_label(service.spec);
  if (schedule.empty())
    service.schedule_cursor = {};
  else if (!before || schedule_label(*before) != schedule)
    service.schedule_cursor = now;
}

void start_job_run(Service& job, WallTime now) {
  if (job.last_run != WallTime{}) ++job.spec_version;  // the first run uses the initial version
  job.last_run = now;
}

std::optional<WallTime> next_job_run(const Service& job) {
  if (!has_schedule(job.spec)) return std::nullopt;
  const auto policies = parse_policies(job.spec);
  return policies && policies->schedule ? policies->schedule->cron.next(job.schedule_cursor) : std::nullopt;
}

static bool is_run_in_progress(const Draft& draft, const Service& job) {
  return std::ranges::any_of(draft.tasks_of(job.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *draft.task(id);
    return task.spec_version == job.spec_version && should_run(task) && !is_terminal(task.status.state);
  });
}

static void run_if_due(Draft& draft, Service job, const JobSchedule& schedule) {
  const std::string id = job.meta.id;
  const bool clock_went_back = job.schedule_cursor > draft.now + kMaxClockSkew;
  if (!clock_went_back) {
    const auto next = schedule.cron.next(job.schedule_cursor);
    if (!next) return;
    if (*next > draft.now) return draft.wake_at(id, *next);
    const bool busy = is_run_in_progress(draft, job);
    if (busy && schedule.concurrency == ConcurrencyPolicy::kWait) return;
    if (!busy || schedule.concurrency == ConcurrencyPolicy::kReplace) start_job_run(job, draft.now);
  }
  job.schedule_cursor = draft.now;
  draft.put(std::move(job));
}

void run_scheduled_jobs(Draft& draft) {
  for (const auto& id : draft.base.indexes.services_by_label(kScheduleLabel)) {
    const Service& job = *draft.service(id);
    if (!has_schedule(job.spec) || !draft.can_change(id)) continue;
    if (const auto policies = parse_policies(job.spec); policies && policies->schedule)
      run_if_due(draft, job, *policies->schedule);
  }
}

}  // namespace panal
