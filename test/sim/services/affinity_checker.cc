#include "sim/services/affinity_checker.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/spec/local_volumes.h"
#include "swarm/volumes/mounts.h"

namespace panal::sim {

static bool has_affinity(const Store& store, const ClusterTask& task) {
  const Service* service = store.service(task.service_id);
  // A job follows the record of the service that shares its volume, not its own last task.
  return service && !is_job(service->spec.mode) &&
         volume_affinity(store, service->spec) != VolumeAffinity::kNone &&
         !task.spec.container.mounts.empty();
}

static bool is_only_active_task(const Store& store, const ClusterTask& task) {
  return std::ranges::all_of(store.indexes.tasks_by_service(task.service_id), [&](const std::string& id) {
    return id == task.meta.id || is_terminal(store.task(id)->status.state);
  });
}

// A machine that has joined again is a new node with the same disk.
static std::string machine_of(const Store& store, const ClusterTask& task) {
  return node_name(store, task.node_id);
}

std::string AffinityChecker::check_task_write(const Store& store, const ClusterTask& next) {
  const ClusterTask* old = store.task(next.meta.id);  // One command may create a task and assign it.
  const auto reaches = [&](TaskState state) {
    return (!old || old->status.state < state) && next.status.state == state;
  };
  if (reaches(TaskState::kRunning) && should_run(next) && next.volume_warning.empty() &&
      has_affinity(store, next) && is_only_active_task(store, next))
    data_node_[next.service_id] = {machine_of(store, next), next.spec.container.mounts.front().source};
  if (!reaches(TaskState::kAssigned)) return {};

  const auto entry = data_node_.extract(next.service_id);
  if (!entry || !has_affinity(store, next)) return {};
  const auto& [machine, source] = entry.mapped();
  if (machine == machine_of(store, next) || source != next.spec.container.mounts.front().source) return {};
  const std::string departure =
      "task " + next.meta.id + " of " + next.service_name + " left " + source + " on " + machine;
  if (volume_affinity(store, store.service(next.service_id)->spec) != VolumeAffinity::kPreferred)
    return departure + ", which no label allows";
  return next.volume_warning.empty() ? departure + " without a warning" : "";
}

}  // namespace panal::sim
