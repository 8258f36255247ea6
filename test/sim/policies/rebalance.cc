#include "sim/policies/rebalance.h"

#include "model/cluster_state.h"
#include "sim/control.h"
#include "sim/services/rollout_checker.h"
#include "swarm/control/services.h"

namespace panal::sim {

std::optional<Command> random_rebalance_request(SimNode& node, Random& random) {
  const control::Context context = control_context(node);
  if (context.store.services.empty()) return std::nullopt;
  return if_valid(control::rebalance_service(context, pick_object(context.store.services, random).meta.id));
}

static bool is_pinned(const Store& store, const ClusterTask& task) {
  const Service* service = store.service(task.service_id);
  if (!service || service->spec.mode != ServiceMode::kReplicated || desired_replicas(*service) != 1)
    return false;
  if (service->spec.task.container.mounts.empty() || task.spec_version != service->spec_version) return false;
  if (task.desired_state > TaskState::kRunning || !task.serving || !is_running_healthy(task)) return false;
  for (const auto& id : store.indexes.tasks_by_service(service->meta.id))
    if (id != task.meta.id && !is_terminal(store.task(id)->status.state)) return false;
  return accepts_tasks(store.node(task.node_id), service->spec.task);
}

void RebalanceChecker::before(const Store& store, const Command& command) {
  pinned_.clear();
  starts_move_ = false;
  if (!command.base_index) return;  // a user's request
  for (const auto& change : command.changes) {
    if (change.kind != Kind::kTask) continue;
    const ClusterTask* old = store.task(change.id);
    const auto* next = change.object ? std::get_if<ClusterTask>(&*change.object) : nullptr;
    if (old && is_pinned(store, *old)) pinned_.insert(change.id);
    if (old || !next || next->replaces.empty()) continue;
    starts_move_ = true;
    world_.note("task " + next->replaces + " of " + next->service_name + " moves");
    if (const ClusterTask* replaced = store.task(next->replaces); replaced && is_pinned(store, *replaced))
      world_.violate("the only task of " + next->service_name + " moves, and it keeps files");
  }
}

void RebalanceChecker::after(const Store& store) const {
  if (starts_move_ && store.indexes.replacement_tasks.members().size() > 1)
    world_.violate("two tasks move at once");
  for (const auto& id : pinned_) {
    const ClusterTask* task = store.task(id);
    if (task && task->serving && task->desired_state <= TaskState::kRunning) continue;
    if (task && !is_running_healthy(*task)) continue;  // it ended on its own
    world_.violate("task " + id + ", the only one of its service, has to leave its files");
  }
}

}  // namespace panal::sim
