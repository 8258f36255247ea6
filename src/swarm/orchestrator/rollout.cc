#include "swarm/orchestrator/rollout.h"

#include "store/references.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

bool is_moving(const Service& s) {
  return s.update && (s.update->state == "updating" || s.update->state == "rollback_started");
}
bool is_paused(const Service& s) {
  return s.update && (s.update->state == "paused" || s.update->state == "rollback_paused");
}

// The slot is in the middle of its turn, or its delay has not passed.
static bool takes_place(ServiceSlots& s, const Slot& slot) {
  const ClusterTask* t = s.newest(slot);
  if (!t) {
    bool ran = false, stands = false;
    for (const auto* old : slot.tasks) {
      if (old->desired == TaskState::kRemove) continue;
      ran |= has_begun(*old);
      stands |= !s.over(*old) && is_wanted(*old) && old->serving;
    }
    return ran && !stands;
  }
  WallTime since = t->turn;
  if (since == WallTime{}) {
    if (t->verdict != Verdict::kOpen) return false;  // it had no turn
    if (!running_well(*t)) return true;
    since = t->status.time;
  }
  const Duration delay = span(s.config.delay);
  return !s.draft.passed(s.service.meta.id, since, delay);
}

Places::Places(ServiceSlots& s) : width_(s.config.parallelism ? s.config.parallelism : s.wanted.size()) {
  for (const Slot* slot : s.wanted) taken_ += takes_place(s, *slot);
}
bool Places::take() {
  if (taken_ >= width_) return false;
  ++taken_;
  return true;
}

static Verdict verdict_on(ServiceSlots& s, const ClusterTask& t) {
  const Duration monitor = span(s.config.monitor);
  if (!terminal(t.status.state)) {
    if (!running_well(t)) return Verdict::kOpen;
    const WallTime since = t.came_up == WallTime{} ? t.status.time : t.came_up;
    return s.draft.passed(s.service.meta.id, since, monitor) ? Verdict::kPassed : Verdict::kOpen;
  }
  if (!ended_itself(t)) return Verdict::kOpen;  // its successor is judged instead
  const bool as_it_should =
      t.status.state == TaskState::kComplete && s.service.spec.task.restart.condition != "any";
  return as_it_should || lived_longer(t, monitor.count()) ? Verdict::kPassed : Verdict::kFailed;
}

// How many slots have a turn in this rollout.
static uint64_t count_turns(const ServiceSlots& s) {
  return static_cast<uint64_t>(std::ranges::count_if(s.wanted, [&](const Slot* slot) {
    const ClusterTask* t = s.newest(*slot);
    return t ? t->verdict == Verdict::kOpen : !slot->tasks.empty();
  }));
}

static void set_update(ServiceSlots& s, UpdateStatus update) {
  s.service.update = std::move(update);
  s.draft.put(s.service);
}

static bool too_many(const ServiceSlots& s, const UpdateStatus& u) {
  return s.config.failure_action != "continue" &&
         static_cast<double>(u.failures) >
             s.config.max_failure_ratio * static_cast<double>(std::max<uint64_t>(u.slots, 1));
}

bool judge(ServiceSlots& s) {
  if (!is_moving(s.service)) return true;
  UpdateStatus next = *s.service.update;
  if (next.target == 0) next.target = s.service.spec_version;  // an earlier release began it
  if (next.slots == 0) next.slots = count_turns(s);
  std::string culprit;
  for (Slot* slot : s.wanted) {
    const ClusterTask* t = s.newest(*slot);
    const Verdict verdict = t && t->verdict == Verdict::kOpen ? verdict_on(s, *t) : Verdict::kOpen;
    if (verdict == Verdict::kOpen) continue;
    if (verdict == Verdict::kFailed) {
      ++next.failures;
      culprit = t->meta.id;
    }
    ClusterTask judged = *t;
    judged.verdict = verdict;
    s.put(*slot, std::move(judged));
  }
  if (culprit.empty() || !too_many(s, next)) {
    const UpdateStatus& now = *s.service.update;
    if (next.target != now.target || next.slots != now.slots || next.failures != now.failures)
      set_update(s, std::move(next));
    return true;
  }
  const std::string why = " due to failure or early termination of task " + culprit;
  const bool back = rolling_back(s.service);
  const bool would_return = !back && s.config.failure_action == "rollback" && s.service.previous;
  if (!would_return || has_lost_way_back(s.draft.base, s.service)) {
    next.state = back ? "rollback_paused" : "paused";
    next.message = (back ? "rollback paused" : "update paused") + why;
    if (would_return)
      next.message +=
          "; cannot roll back: a secret, config or network that the previous version needs was removed";
    set_update(s, std::move(next));
    return true;
  }
  return_to_previous(s.service, "update rolled back" + why, s.draft.now);
  s.draft.put(s.service);
  return false;
}

void finish(ServiceSlots& s) {
  if (!is_moving(s.service)) return;
  for (const Slot* slot : s.wanted) {
    const ClusterTask* t = s.newest(*slot);
    if (!t || t->verdict == Verdict::kOpen) return;
    const auto stands = [&](const ClusterTask* old) {
      return !s.current(*old) && is_wanted(*old) && !s.over(*old);
    };
    // Where the new one failed, the old one of start-first serves until a new one runs.
    if (t->verdict == Verdict::kPassed && running_well(*t) && std::ranges::any_of(slot->tasks, stands))
      return;
  }
  UpdateStatus done = *s.service.update;
  const bool back = rolling_back(s.service);
  done.state = back ? "rollback_completed" : "completed";
  done.message = back ? "rollback completed" : "update completed";
  done.completed = s.draft.now;
  set_update(s, std::move(done));
}

}  // namespace panal
