#include "swarm/orchestrator/slot_reconciler.h"

#include <algorithm>

#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/restart_policy.h"

namespace panal {

namespace {

// No node took it.
bool in_vain(const ClusterTask& t) { return !has_begun(t) && !t.status.error.empty(); }

/// The wanted tasks of a slot that are alive.
struct Standing {
  const ClusterTask* good = nullptr;  // of the current version, on a node that may run it
  Tasks outdated, misplaced;          // misplaced: their node is drained or no longer fits, whatever else
};

// Who has taken another one's place for good, of whatever version: others wait until no task moves.
void settle(ServiceSlots& s, Slot& slot) {
  for (const auto* t : Tasks(slot.tasks)) {
    if (t->relieves.empty() || !is_wanted(*t)) continue;
    if (const ClusterTask* old = s.draft.task(t->relieves); old && !s.over(*old)) continue;
    ClusterTask settled = *t;
    settled.relieves.clear();
    s.put(slot, std::move(settled));
  }
}

Standing sort_out(ServiceSlots& s, Slot& slot) {
  settle(s, slot);
  Standing out;
  for (const auto* t : Tasks(slot.tasks)) {
    if (!is_wanted(*t)) continue;
    if (s.over(*t)) {
      s.stop(slot, *t);
    } else if (!s.fits(*t)) {
      out.misplaced.push_back(t);
    } else if (!s.current(*t)) {
      if (t->status.state < TaskState::kAssigned)
        s.stop(slot, *t);  // overtaken before it began
      else
        out.outdated.push_back(t);
    } else if (out.good && t->relieves == out.good->meta.id) {
      if (running_well(*t)) {
        s.stop(slot, *out.good);
        out.good = t;
      } else if (in_vain(*t)) {
        s.stop(slot, *t);
      }
    } else if (!out.good || (running_well(*t) && !running_well(*out.good))) {
      if (out.good) s.stop(slot, *out.good);
      out.good = t;
    } else {
      s.stop(slot, *t);
    }
  }
  return out;
}

void stop_all(ServiceSlots& s, Slot& slot, const Tasks& tasks, const ClusterTask* but = nullptr) {
  for (const auto* t : tasks)
    if (t != but) s.stop(slot, *t);
}

// An update that was overtaken may have left two: the newest that runs.
const ClusterTask* best_of(const Tasks& tasks) {
  const ClusterTask* best = nullptr;
  for (const auto* t : tasks)
    if (!best || running_well(*t) || !running_well(*best)) best = t;
  return best;
}

// By the order of their last writes, which no clock changes. What ends in this very plan ends last.
bool outlived(const ServiceSlots& s, const ClusterTask& task, const ClusterTask& other) {
  const ClusterTask* stored = s.draft.base.task(other.meta.id);
  return stored && terminal(stored->status.state) && task.meta.version > stored->meta.version;
}

// The slot's first task of the current version. In a turn it is to be judged; where nothing ran before, or
// while the rollout is paused, it is a task like any other.
std::optional<ClusterTask> first_of_version(const ServiceSlots& s, const Slot& slot) {
  const ClusterTask* before = nullptr;
  bool stands = false;  // though a version between found no node
  for (const auto* t : slot.tasks) {
    // The other one served on.
    const bool never_moved = in_vain(*t) && (!t->relieves.empty() || (before && outlived(s, *before, *t)));
    if (t->desired == TaskState::kRemove || never_moved) continue;
    before = t;
    stands |= is_wanted(*t) && running_well(*t);
  }
  const bool ran = stands || (before && !in_vain(*before));
  ClusterTask next;
  next.not_before = s.draft.now;
  next.verdict =
      ran && !is_paused(s.service) && !is_job(s.service.spec.mode) ? Verdict::kOpen : Verdict::kPassed;
  if (!is_paused(s.service) || !before || !ended_itself(*before)) return next;
  const TaskRestartPolicy& policy = s.service.spec.task.restart;
  if (!next_life(policy, *before)) return std::nullopt;
  next.not_before = before->status.time + span(policy.delay);  // a new version inherits no backoff
  return next;
}

std::optional<ClusterTask> next_of_version(const ServiceSlots& s, const Slot& slot, const ClusterTask& last) {
  ClusterTask next;
  next.verdict = last.verdict;
  next.turn = last.turn;
  next.not_before = s.draft.now;
  next.restarts = last.restarts;
  if (!ended_itself(last)) return next;  // stopped, or lost with its node
  auto life = next_life(s.service.spec.task.restart, last);
  if (!life) return std::nullopt;
  next.not_before = life->not_before;
  for (const auto* t : slot.tasks)  // an older version's task may have served on, and ended since
    if (ended_itself(*t))
      next.not_before = std::max(next.not_before, t->status.time + span(s.service.spec.task.restart.delay));
  next.attempt = life->attempt;
  next.failures = life->failures;
  next.restarts = std::move(life->restarts);
  return next;
}

}  // namespace

bool make_next(ServiceSlots& s, Slot& slot) {
  const ClusterTask* last = s.newest(slot);
  auto next = last ? next_of_version(s, slot, *last) : first_of_version(s, slot);
  if (next) s.make(slot, std::move(*next));
  return next.has_value();
}

namespace {

// Nothing that is wanted hinders it; what is on its way out comes to its end first.
void begin(ServiceSlots& s, Slot& slot) {
  const auto leaves = [&](const ClusterTask* t) { return !s.over(*t) && !is_wanted(*t); };
  if (std::ranges::any_of(slot.tasks, leaves) || (s.single() && s.any_alive())) return;
  make_next(s, slot);
}

// The good task is there. What stood before it serves until it runs.
void replace(ServiceSlots& s, Slot& slot, const Standing& standing) {
  const ClusterTask& good = *s.keep(slot, standing.good);
  const ClusterTask* stands = nullptr;
  const bool nowhere = good.status.state <= TaskState::kPending && !good.status.error.empty();
  if (!running_well(good) && !s.single()) {
    // It may wait for the place of the old one.
    if (!nowhere || s.config.order == "start-first") stands = best_of(standing.outdated);
    if (stands && !running_well(*stands)) stands = nullptr;
    if (stands && nowhere && waits_for_ports_of(s.draft, good, *stands)) stands = nullptr;
    if (stands) s.keep(slot, stands);
    if (!nowhere) {  // a drained node ends with none, come what may
      stop_all(s, slot, standing.outdated, stands);
      return;
    }
  }
  stop_all(s, slot, standing.outdated, stands);
  stop_all(s, slot, standing.misplaced);
}

void take_turn(ServiceSlots& s, Places& places, Slot& slot, const Standing& standing) {
  Tasks serving;
  std::ranges::copy_if(standing.outdated, std::back_inserter(serving), &ClusterTask::serving);
  const ClusterTask* stands = best_of(serving);
  stop_all(s, slot, standing.outdated, stands);
  stop_all(s, slot, standing.misplaced);
  if (!stands || is_paused(s.service)) return;
  if (s.newest(slot))  // it had its turn, and the new task failed
    begin(s, slot);
  else if (!places.take())
    return;
  else if (s.config.order == "start-first")
    make_next(s, slot);
  else if (!s.waits_for_next(*stands))
    s.stop(slot, *stands);
}

// Off a node that is drained or no longer fits: the new task first, so that the slot keeps serving.
void move(ServiceSlots& s, Slot& slot, const Tasks& misplaced) {
  const auto started = [](const ClusterTask* t) { return t->status.state >= TaskState::kStarting; };
  if (std::ranges::any_of(misplaced, [&](const ClusterTask* t) { return s.waits_for_next(*t); })) return;
  const bool overlap = !s.single() && std::ranges::any_of(misplaced, started);
  if (!overlap) stop_all(s, slot, misplaced);
  if (!s.single() && !make_next(s, slot)) stop_all(s, slot, misplaced);
}

}  // namespace

void tend(ServiceSlots& s, Places& places, Slot& slot) {
  const Standing standing = sort_out(s, slot);
  if (standing.good)
    replace(s, slot, standing);
  else if (!standing.outdated.empty())
    take_turn(s, places, slot, standing);
  else if (!standing.misplaced.empty())
    move(s, slot, standing.misplaced);
  else
    begin(s, slot);
}

}  // namespace panal
