#include "sim/services/rollout_checker.h"

#include <algorithm>

#include "swarm/scheduler/scheduler.h"

namespace panal::sim {

static constexpr int64_t kUsualMonitor = 5'000'000'000;

static std::string slot_of(const ClusterTask& t) { return t.slot ? std::to_string(t.slot) : t.node_id; }
static bool is_to_run(const ClusterTask& t) { return t.desired <= TaskState::kRunning; }
static bool runs_well(const ClusterTask& t) {
  return t.status.state == TaskState::kRunning && t.status.healthy;
}
static bool has_ended_itself(const ClusterTask& t) {
  const TaskState state = t.status.state;
  return state == TaskState::kComplete || state == TaskState::kFailed || state == TaskState::kRejected;
}

static bool rolls_back(const Service& s) { return s.update && s.update->state.starts_with("rollback"); }
static bool is_moving(const Service& s) {
  return s.update && (s.update->state == "updating" || s.update->state == "rollback_started");
}
static bool has_open_rollout(const Service& s) {
  return s.update && s.update->completed == WallTime{} && !is_job(s.spec.mode);
}

bool takes_tasks(const Node* n, const TaskSpec& spec) {
  return n && n->state == NodeState::kReady && n->spec.availability == Availability::kActive &&
         constraints_hold(spec, *n);
}

// ---- before a write

RolloutChecker::View RolloutChecker::look_at(const Store& store, const Service& service) {
  View view{service,
            (rolls_back(service) ? service.spec.rollback : service.spec.update).value_or(UpdateConfig{})};
  if (view.config.monitor == 0) view.config.monitor = kUsualMonitor;
  std::map<std::string, const ClusterTask*> last;
  std::set<std::string> held;
  for (const auto& id : store.by.tasks_of(service.meta.id)) {
    const ClusterTask& t = *store.task(id);
    const std::string name = slot_of(t);
    const ClusterTask*& newest = last[name];
    if (!newest || t.meta.born >= newest->meta.born) newest = &t;
    if (t.desired == TaskState::kRemove) continue;
    SlotView& slot = view.slots[name];
    if (is_to_run(t) || !terminal(t.status.state)) held.insert(name);
    if (t.spec_version == service.spec_version) {
      slot.renewed = true;
      if (t.verdict == Verdict::kOpen) view.unjudged.insert(id);
      continue;
    }
    slot.older.insert(id);
    const Node* node = store.node(t.node_id);
    const bool fits = takes_tasks(node, t.spec) && (t.slot || takes_tasks(node, service.spec.task));
    if (fits && is_to_run(t) && t.serving && runs_well(t)) slot.standing.insert(id);
  }
  for (const auto& [name, task] : last)
    if (task->desired != TaskState::kRemove) held.insert(name);
  view.surplus = service.spec.mode == ServiceMode::kReplicated && held.size() > replicas_of(service);
  return view;
}

// By a user, or by the swarm where its image's tag leads elsewhere. Who asks for a better spread changes no
// spec.
static bool gets_new_spec(const Store& store, const Command& command, const std::string& service_id) {
  const Service* old = store.service(service_id);
  return std::ranges::any_of(command.changes, [&](const Change& c) {
    const auto* next = c.object ? std::get_if<Service>(&*c.object) : nullptr;
    if (c.id != service_id || !old || !next) return c.id == service_id && !command.base_index;
    const auto asked = [](const Service& s) { return s.spreading ? s.spreading->started : WallTime{}; };
    return command.base_index ? next->followed != old->followed : asked(*next) == asked(*old);
  });
}

void RolloutChecker::before(const Store& store, const Command& command) {
  views_.clear();
  given_.clear();
  std::set<std::string> services;
  for (const auto& c : command.changes) {
    if (c.kind == Kind::kService) services.insert(c.id);
    const auto* task = c.kind == Kind::kTask ? store.task(c.id) : nullptr;
    const auto* next = c.object ? std::get_if<ClusterTask>(&*c.object) : nullptr;
    if (task || next) services.insert((task ? task : next)->service_id);
  }
  for (const auto& id : services) {
    const Service* s = store.service(id);
    if (gets_new_spec(store, command, id))
      given_.insert(id);
    else if (s && has_open_rollout(*s))
      views_.emplace(id, look_at(store, *s));
  }
}

// ---- after it

void RolloutChecker::after(const Store& store, const Command& command) {
  for (const auto& id : given_) rollouts_.erase(id);  // it begins to count anew
  for (const auto& [id, view] : views_) {
    const Service* now = store.service(id);
    if (!now) {
      rollouts_.erase(id);
      continue;
    }
    Rollout& rollout = rollouts_[id];
    judge(store, view, rollout, command.time);
    check_end(*now, view, rollout);
    if (now->spec_version == view.service.spec_version)
      follow_turns(store, view, rollout, command.time);
    else
      rollouts_.erase(id);
  }
  views_.clear();
}

// A task passes when it has run well for as long as `monitor` says, or has ended as it should.
void RolloutChecker::judge(const Store& store, const View& view, Rollout& rollout, WallTime written) {
  const Duration monitor(view.config.monitor);
  for (const auto& id : view.unjudged) {
    const ClusterTask* t = store.task(id);
    if (!t || t->verdict == Verdict::kOpen) continue;
    const bool came_up = t->came_up != WallTime{};
    const bool lived = came_up && t->status.time - t->came_up > monitor;
    const bool done =
        t->status.state == TaskState::kComplete && view.service.spec.task.restart.condition != "any";
    const bool failed = has_ended_itself(*t) && !lived && !done;
    const bool ran = runs_well(*t) && (!world_.manager_clocks_true || written - t->came_up >= monitor);
    const bool passed = ran || (has_ended_itself(*t) && (lived || done));
    rollout.failures += t->verdict == Verdict::kFailed;
    if (t->verdict == Verdict::kFailed ? !failed : !passed)
      world_.violate("task " + id + " of " + t->service_name + " is " +
                     std::string(name_of(t->status.state)) + " and counts as " +
                     std::string(name_of(t->verdict)));
  }
}

// It stops, or goes back, when more tasks have failed than `max_failure_ratio` allows, and only then.
void RolloutChecker::check_end(const Service& now, const View& view, const Rollout& rollout) {
  if (!is_moving(view.service) || !now.update) return;
  const bool goes_back = now.spec_version != view.service.spec_version;
  const uint64_t slots = (goes_back ? view.service : now).update->slots;
  if (slots == 0) return;
  const std::string& action = view.config.failure_action;
  const bool stops = goes_back || now.update->state.ends_with("paused");
  const bool too_many =
      action != "continue" &&
      static_cast<double>(rollout.failures) > view.config.max_failure_ratio * static_cast<double>(slots);
  const std::string what = "the rollout of " + now.spec.name + " (" + view.service.update->state + ", now " +
                           now.update->state + ", on failure " + action + ") after " +
                           std::to_string(rollout.failures) + " failures in " + std::to_string(slots) +
                           " slots";
  if (stops != too_many) world_.violate(what + (stops ? " has stopped" : " goes on"));
  if (goes_back && (action != "rollback" || rolls_back(view.service))) world_.violate(what + " goes back");
  if (!goes_back && now.update->failures != rollout.failures)
    world_.violate(what + " says that " + std::to_string(now.update->failures) + " have failed");
}

bool RolloutChecker::is_open(const Store& store, const View& view, const std::string& slot,
                             const std::optional<WallTime>& ended, WallTime written) const {
  const Duration delay(view.config.delay);
  if (ended && (!world_.manager_clocks_true || written - *ended >= delay)) return false;
  return view.service.spec.mode != ServiceMode::kGlobal ||
         takes_tasks(store.node(slot), view.service.spec.task);
}

void RolloutChecker::check_order(const Store& store, const View& view, const std::string& name,
                                 const SlotView& slot) {
  const bool start_first = view.config.order == "start-first";
  const std::string where = "slot " + name + " of " + view.service.spec.name + ": ";
  if (!start_first && slot.renewed)
    world_.violate(where + "the new task is there before the old one is told to stop");
  if (!start_first || !slot.standing.empty()) return;
  for (const auto& id : store.by.tasks_of(view.service.meta.id)) {
    const ClusterTask& t = *store.task(id);
    const bool stays = is_to_run(t) && t.serving;  // also on a node that takes no new ones
    if (slot_of(t) == name && runs_well(t) && (stays || t.spec_version == view.service.spec_version)) return;
  }
  world_.violate(where + "the old task has to go before the new one runs");
}

void RolloutChecker::follow_turns(const Store& store, const View& view, Rollout& rollout, WallTime written) {
  const Service& now = *store.service(view.service.meta.id);
  const View next = look_at(store, now);
  bool begins = false;
  for (const auto& [name, slot] : view.slots) {
    const auto found = next.slots.find(name);
    const SlotView then = found == next.slots.end() ? SlotView{} : found->second;
    const auto was_kept = [&](const std::string& id) {  // it has all that the new version asks for
      const ClusterTask* t = store.task(id);
      return t && t->spec_version == now.spec_version;
    };
    if (view.surplus || slot.standing.empty() || std::ranges::any_of(slot.older, was_kept)) continue;
    const auto was_told = [&](const std::string& id) {  // it did not end by itself, or with its node
      const ClusterTask* t = store.task(id);
      return !t || (runs_well(*t) && !(t->serving && is_to_run(*t)));
    };
    const bool goes = then.standing.empty() && std::ranges::any_of(slot.standing, was_told);
    if (slot.renewed && goes && view.config.order == "start-first") check_order(store, view, name, then);
    if (slot.renewed || (!goes && !then.renewed)) continue;
    check_order(store, view, name, then);
    if (!is_moving(view.service) || !is_moving(now))
      world_.violate("slot " + name + " of " + now.spec.name + " has its turn while the rollout is " +
                     now.update->state);
    rollout.turns[name].reset();
    begins = true;
  }
  for (const auto& id : store.by.tasks_of(now.meta.id)) {
    const ClusterTask& t = *store.task(id);
    const auto turn = rollout.turns.find(slot_of(t));
    if (turn != rollout.turns.end() && !turn->second && t.spec_version == now.spec_version &&
        (runs_well(t) || has_ended_itself(t)))
      turn->second = written;
  }
  std::erase_if(rollout.turns, [&](const auto& turn) {
    const auto slot = next.slots.find(turn.first);
    if (slot == next.slots.end()) return true;
    return !slot->second.renewed && !slot->second.standing.empty();  // called off: the old task serves again
  });
  const auto open = std::ranges::count_if(rollout.turns, [&](const auto& turn) {
    return is_open(store, view, turn.first, turn.second, written);
  });
  const uint64_t most = view.config.parallelism;
  if (begins && most > 0 && static_cast<uint64_t>(open) > most)
    world_.violate(std::to_string(open) + " slots of " + now.spec.name + " have their turn at once, of " +
                   std::to_string(most));
}

}  // namespace panal::sim
