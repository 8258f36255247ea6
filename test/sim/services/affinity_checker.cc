#include "sim/services/affinity_checker.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/scheduler/scheduler.h"
#include "swarm/spec/local_volumes.h"

namespace panal::sim {

static bool has_affinity(const Store& store, const ClusterTask& task) {
  const Service* service = store.service(task.service_id);
  // A job follows the record of the service that shares its volume, not its own last task.
  return service && !is_job(service->spec.mode) &&
         volume_affinity(store, service->spec) != VolumeAffinity::kNone &&
         !local_volume_names(store, task).empty();
}

static bool is_only_active_task(const Store& store, const ClusterTask& task) {
  return std::ranges::all_of(store.indexes.tasks_by_service(task.service_id), [&](const std::string& id) {
    return id == task.meta.id || is_terminal(store.task(id)->status.state);
  });
}

// Whether a person has done something after which the task may start without the data on that node.
static bool may_leave(const Store& store, const ClusterTask& task, const std::string& node_id) {
  const Node* node = store.node(node_id);
  return !node || node->spec.availability == Availability::kDrain || node->down_cause != DownCause::kNone ||
         !satisfies_constraints(task.spec, *node);
}

std::string AffinityChecker::check_task_write(const Store& store, const ClusterTask& next) {
  const ClusterTask* old = store.task(next.meta.id);  // One command may create a task and assign it.
  const auto reaches = [&](TaskState state) {
    return (!old || old->status.state < state) && next.status.state == state;
  };
  if (reaches(TaskState::kRunning) && should_run(next) && next.volume_warning.empty() &&
      has_affinity(store, next) && is_only_active_task(store, next))
    data_node_[next.service_id] = next.node_id;
  if (!reaches(TaskState::kAssigned)) return {};

  const auto entry = data_node_.extract(next.service_id);
  if (!entry || entry.mapped() == next.node_id || !has_affinity(store, next)) return {};
  const std::string departure =
      "task " + next.meta.id + " of " + next.service_name + " left its volume on node " + entry.mapped();
  if (!may_leave(store, next, entry.mapped())) return departure + ", which no user has given up";
  return next.volume_warning.empty() ? departure + " without a warning" : "";
}

}  // namespace panal::sim
