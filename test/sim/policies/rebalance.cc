#include "sim/policies/rebalance.h"

#include "sim/services/rollout_checker.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/rebalance.h"

namespace panal::sim {

std::optional<Command> ask_to_spread(SimNode& at, Random& random) {
  const Store& store = at.manager()->store();
  if (store.services.empty()) return std::nullopt;
  auto it = store.services.begin();
  std::advance(it, static_cast<long>(random.below(store.services.size())));
  if (!check_movable(it->second)) return std::nullopt;
  Service s = it->second;
  s.spreading = Spreading{.started = at.process->loop.wall_now()};
  Command c;
  c.put(Kind::kService, std::move(s), it->second.meta.version);
  return c;
}

static bool is_anchored(const Store& store, const ClusterTask& t) {
  const Service* s = store.service(t.service_id);
  if (!s || s->spec.mode != ServiceMode::kReplicated || replicas_of(*s) != 1) return false;
  if (s->spec.task.container.mounts.empty() || t.spec_version != s->spec_version) return false;
  if (t.desired > TaskState::kRunning || !t.serving || !running_well(t)) return false;
  for (const auto& id : store.by.tasks_of(s->meta.id))
    if (id != t.meta.id && !terminal(store.task(id)->status.state)) return false;
  return takes_tasks(store.node(t.node_id), s->spec.task);
}

void MoveChecker::before(const Store& store, const Command& command) {
  anchored_.clear();
  moves_ = false;
  if (!command.base_index) return;  // a user's wish
  for (const auto& c : command.changes) {
    if (c.kind != Kind::kTask) continue;
    const ClusterTask* old = store.task(c.id);
    const auto* next = c.object ? std::get_if<ClusterTask>(&*c.object) : nullptr;
    if (old && is_anchored(store, *old)) anchored_.insert(c.id);
    if (old || !next || next->relieves.empty()) continue;
    moves_ = true;
    world_.note("task " + next->relieves + " of " + next->service_name + " moves");
    if (const ClusterTask* left = store.task(next->relieves); left && is_anchored(store, *left))
      world_.violate("the only task of " + next->service_name + " moves, and it keeps files");
  }
}

void MoveChecker::after(const Store& store) const {
  if (moves_ && store.by.relieving("").size() > 1) world_.violate("two tasks move at once");
  for (const auto& id : anchored_) {
    const ClusterTask* t = store.task(id);
    if (t && t->serving && t->desired <= TaskState::kRunning) continue;
    if (t && !running_well(*t)) continue;  // it has ended by itself
    world_.violate("task " + id + ", the only one of its service, has to leave its files");
  }
}

}  // namespace panal::sim
