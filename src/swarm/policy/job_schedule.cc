#include "swarm/policy/job_schedule.h"

#include "swarm/orchestrator/service_slots.h"
#include "swarm/spec/policies.h"

namespace panal {

// Managers' clocks differ by less. What was followed further ahead was by a clock that has been set back
// since.
static constexpr Duration kClocksDiffer = 1h;

static std::string timetable_of(const ServiceSpec& spec) {
  const auto label = spec.labels.find(kSchedule);
  return label == spec.labels.end() || !is_job(spec.mode) ? "" : label->second;
}

bool has_timetable(const ServiceSpec& spec) { return !timetable_of(spec).empty(); }

void begin_timetable(Service& s, const ServiceSpec* before, WallTime now) {
  const std::string timetable = timetable_of(s.spec);
  if (timetable.empty())
    s.scheduled = {};
  else if (!before || timetable_of(*before) != timetable)
    s.scheduled = now;
}

void begin_run(Service& job, WallTime now) {
  if (job.last_run != WallTime{}) ++job.spec_version;  // the first one has its number already
  job.last_run = now;
}

std::optional<WallTime> next_run(const Service& job) {
  if (!has_timetable(job.spec)) return std::nullopt;
  const auto asked = policies_of(job.spec);
  return asked && asked->timetable ? asked->timetable->cron.next(job.scheduled) : std::nullopt;
}

static bool still_runs(const Draft& draft, const Service& job) {
  return std::ranges::any_of(draft.tasks_of(job.meta.id), [&](const std::string& id) {
    const ClusterTask& t = *draft.task(id);
    return t.spec_version == job.spec_version && is_wanted(t) && !terminal(t.status.state);
  });
}

static void follow(Draft& draft, Service job, const Timetable& timetable) {
  const std::string id = job.meta.id;
  const bool clock_went_back = job.scheduled > draft.now + kClocksDiffer;
  if (!clock_went_back) {
    const auto next = timetable.cron.next(job.scheduled);
    if (!next) return;
    if (*next > draft.now) return draft.due(id, *next);
    const bool busy = still_runs(draft, job);
    if (busy && timetable.running == StillRunning::kWait) return;
    if (!busy || timetable.running == StillRunning::kReplace) begin_run(job, draft.now);
  }
  job.scheduled = draft.now;
  draft.put(std::move(job));
}

void follow_timetables(Draft& draft) {
  for (const auto& id : draft.base.by.asking(kSchedule)) {
    const Service& job = *draft.service(id);
    if (!has_timetable(job.spec) || !draft.may_change(id)) continue;
    if (const auto asked = policies_of(job.spec); asked && asked->timetable)
      follow(draft, job, *asked->timetable);
  }
}

}  // namespace panal
