#include "swarm/orchestrator/jobs.h"

#include "swarm/orchestrator/history.h"
#include "swarm/orchestrator/slot_reconciler.h"
#include "swarm/policy/job_schedule.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

static bool completed(const ClusterTask* t) { return t && t->status.state == TaskState::kComplete; }

// Finished tasks of earlier runs stay as history, unless their node has left the swarm.
static void end_earlier_runs(ServiceSlots& s, Slot& slot) {
  for (const auto* t : Tasks(slot.tasks)) {
    if (s.current(*t)) continue;
    if (!terminal(t->status.state))
      s.stop(slot, *t, TaskState::kRemove);
    else if (!s.draft.node(t->node_id))
      s.erase(slot, *t);
  }
}

// Whether something of the slot is still alive, also on its way out.
static bool at_work(ServiceSlots& s, Slot& slot) {
  for (const auto* t : Tasks(slot.tasks))
    if (is_wanted(*t) && !completed(t) && (s.over(*t) || !s.fits(*t))) s.stop(slot, *t);
  return s.alive(slot);
}

static void tend_replicated(ServiceSlots& s, uint64_t working) {
  const ServiceSpec& spec = s.service.spec;
  for (uint64_t number = 1; number <= spec.total_completions && working < spec.max_concurrent; ++number) {
    Slot& slot = s.numbered(number);
    if (completed(s.newest(slot)) || s.alive(slot)) continue;
    working += make_next(s, slot);
  }
}

static void tend_global(ServiceSlots& s) {
  for (const auto& [id, n] : s.draft.base.nodes) {
    if (!node_takes_tasks(n) || !suits(s.service.spec.task, n)) continue;
    Slot& slot = s.on_node(id);
    if (!completed(s.newest(slot)) && !s.alive(slot)) make_next(s, slot);
  }
}

void tend_job(ServiceSlots& s) {
  uint64_t working = 0;
  for (auto& [key, slot] : s.all) {
    end_earlier_runs(s, slot);
    working += at_work(s, slot);
  }
  const bool waits = has_timetable(s.service.spec) && s.service.last_run == WallTime{};
  if (waits) return;
  if (s.service.spec.mode == ServiceMode::kGlobalJob)
    tend_global(s);
  else
    tend_replicated(s, working);
  forget(s);
}

JobProgress progress_of(const Store& store, const Service& job) {
  JobProgress out;
  for (const auto& id : store.by.tasks_of(job.meta.id)) {
    const ClusterTask& t = *store.task(id);
    if (t.spec_version != job.spec_version) continue;
    const Node* n = store.node(t.node_id);
    const bool wanted = is_wanted(t) && !terminal(t.status.state);
    out.completed += completed(&t);
    out.running += wanted && t.status.state == TaskState::kRunning && n && n->state == NodeState::kReady;
    out.desired += wanted;
  }
  if (job.spec.mode == ServiceMode::kReplicatedJob) out.desired = job.spec.max_concurrent;
  return out;
}

}  // namespace panal
