#include "swarm/policy/rebalance.h"

#include "swarm/orchestrator/rollout.h"
#include "swarm/orchestrator/service_slots.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/policies.h"

namespace panal {

static constexpr Duration kAfterFailure = 5min;

Result<> check_movable(const Service& s) {
  if (s.spec.mode != ServiceMode::kReplicated)
    return fail(Code::kInvalid, "only replicated services can be rebalanced");
  if (replicas_of(s) != 1) return {};
  const auto keeps_files = [](const Mount& m) { return m.type != "tmpfs"; };
  if (std::ranges::any_of(s.spec.task.container.mounts, keeps_files))
    return fail(Code::kInvalid, "the only task of service " + s.spec.name +
                                    " is not moved, because it mounts files on its node");
  if (one_copy(s))
    return fail(Code::kInvalid, "the only task of service " + s.spec.name +
                                    " is not moved, because that would interrupt the service: set "
                                    "--update-order start-first to allow it");
  return {};
}

// Each slot has its one task, and it runs well.
static bool is_at_rest(const Draft& draft, const Service& s) {
  if (has_open_update(s)) return false;
  uint64_t well = 0;
  for (const auto& id : draft.tasks_of(s.meta.id)) {
    const ClusterTask& t = *draft.task(id);
    if (terminal(t.status.state)) continue;
    const Node* n = draft.node(t.node_id);
    if (!is_wanted(t) || !t.serving || t.spec_version != s.spec_version || !running_well(t)) return false;
    if (!n || n->state != NodeState::kReady) return false;
    ++well;
  }
  return well == replicas_of(s);
}

// The node has been there for a while, and no task of the service has failed on it of late.
static bool is_steady(Draft& draft, const Service& s, const std::string& node_id, Duration after) {
  if (!draft.passed(s.meta.id, draft.node(node_id)->meta.updated, after)) return false;
  return std::ranges::all_of(draft.tasks_of(s.meta.id), [&](const std::string& id) {
    const ClusterTask& t = *draft.task(id);
    const bool failed = ended_itself(t) && t.status.state != TaskState::kComplete && t.node_id == node_id;
    return !failed || draft.passed(s.meta.id, t.status.time, kAfterFailure);
  });
}

static void move(Draft& draft, const Situation& situation, const Service& service, const BetterPlace& place) {
  ServiceSlots slots(draft, situation, service);
  const ClusterTask& old = *draft.task(place.task_id);
  ClusterTask next;
  next.relieves = old.meta.id;
  next.not_before = draft.now;
  next.verdict = Verdict::kPassed;
  next.restarts = old.restarts;
  Slot& slot = slots.numbered(old.slot);
  ClusterTask made = *slots.make(slot, std::move(next));
  made.node_id = place.node_id;
  slots.put(slot, std::move(made));
}

// ---- by hand

static void end(Draft& draft, Service s, std::string failure) {
  s.spreading->completed = draft.now;
  s.spreading->failure = std::move(failure);
  draft.put(std::move(s));
}

// Since the user asked: another one would fail there, too.
static const ClusterTask* failed_on(const Draft& draft, const Service& s, const std::string& node_id) {
  for (const auto& id : draft.tasks_of(s.meta.id)) {
    const ClusterTask& t = *draft.task(id);
    const bool failed = ended_itself(t) && t.status.state != TaskState::kComplete;
    if (failed && t.node_id == node_id && t.status.time >= s.spreading->started) return &t;
  }
  return nullptr;
}

// Nothing is changed while an update or a task that does not run well is waited for.
static void spread(Draft& draft, const Situation& situation, const Service& s) {
  if (const auto movable = check_movable(s); !movable) return end(draft, s, movable.error().message);
  if (has_open_update(s) && is_paused(s)) return end(draft, s, "the service's update is paused");
  if (!is_at_rest(draft, s)) return;
  const auto place = better_place(draft, s);
  if (!place) return end(draft, s, "");
  if (const ClusterTask* failed = failed_on(draft, s, place->node_id))
    return end(
        draft, s,
        "a task failed on " + draft.node(place->node_id)->description.hostname + ": " + failed->status.error);
  Service next = s;
  ++next.spreading->moved;
  draft.put(std::move(next));
  move(draft, situation, s, *place);
}

void rebalance(Draft& draft, const Situation& situation) {
  if (!draft.base.by.relieving("").empty()) return;
  for (const auto& id : draft.base.by.asking(kRebalance)) {
    const Service& s = *draft.service(id);
    if (s.spreading && s.spreading->completed == WallTime{}) {
      spread(draft, situation, s);
      if (!draft.empty()) return;
      continue;
    }
    if (replicas_of(s) == 0 || !check_movable(s) || !is_at_rest(draft, s)) continue;
    const auto asked = policies_of(s.spec);
    if (!asked || !asked->rebalance) continue;
    const auto place = better_place(draft, s);
    if (!place || !is_steady(draft, s, place->node_id, asked->rebalance->after)) continue;
    return move(draft, situation, s, *place);
  }
}

}  // namespace panal
