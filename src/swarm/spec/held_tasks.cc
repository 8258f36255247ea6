#include "swarm/spec/held_tasks.h"

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "swarm/spec/task_template.h"

namespace panal {

std::vector<std::string> restore_keys(const ClusterTask& task, const Node& node) {
  std::vector<std::string> keys = {"image/" + task.spec.container.image};
  for (const Mount& mount : task.spec.container.mounts) {
    const std::string source =
        expand_template(mount.source, {task, node.meta.id, node.description}).value_or(mount.source);
    keys.push_back(mount.type + "/" + (mount.type == "bind" ? clean_path(source) : source));
  }
  return keys;
}

std::string find_restore_hold(const Store& store, const ClusterTask& task) {
  const RestoreHolds& holds = store.cluster.restore_holds;
  // The node must receive a task that is to stop, because it reports the task's end.
  if (holds.empty() || task.status.state != TaskState::kAssigned || !should_run(task)) return {};
  const Node* node = store.node(task.node_id);
  if (!node) return {};
  for (std::string& key : restore_keys(task, *node))
    if (const auto hold = holds.find(key);
        hold != holds.end() && std::ranges::count(hold->second, task.node_id) == 0)
      return key;
  return {};
}

}  // namespace panal
