#include "swarm/spec/held_tasks.h"

#include <algorithm>

#include "base/path.h"
#include "model/cluster_state.h"
#include "swarm/spec/rehearsal.h"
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

std::string task_hold_key(const std::string& service_name, uint64_t slot) {
  return "task/" + service_name + "." + std::to_string(slot);
}

std::string creation_hold_key(const std::string& volume_name) { return "creation/" + volume_name; }

bool is_held_on(const RestoreHolds& holds, const std::string& key, const std::string& node_id) {
  const auto hold = holds.find(key);
  return hold != holds.end() && std::ranges::count(hold->second, node_id) == 0;
}

static std::string find_slot_hold(const RestoreHolds& holds, const ClusterTask& task,
                                  const std::string& node_id) {
  for (const uint64_t slot : {task.slot, uint64_t{0}})
    if (std::string key = task_hold_key(task.service_name, slot); is_held_on(holds, key, node_id)) return key;
  return {};
}

bool restore_allows_node(const Store& store, const ClusterTask& task, const std::string& node_id) {
  const RestoreHolds& holds = store.cluster.restore_holds;
  return holds.empty() || find_slot_hold(holds, task, node_id).empty();
}

std::string find_restore_hold(const Store& store, const ClusterTask& task) {
  const RestoreHolds& holds = store.cluster.restore_holds;
  // The node must receive a task that is to stop, because it reports the task's end.
  if (holds.empty() || task.status.state != TaskState::kAssigned || !should_run(task)) return {};
  const Node* node = store.node(task.node_id);
  if (!node) return {};
  if (is_rehearsal(store) && !find_rehearsal_conflict(store, task).empty()) return kRehearsalHold;
  for (std::string& key : restore_keys(task, *node)) {
    // A bind mount also waits for the directories above it.
    while (key.starts_with("bind/") && !is_held_on(holds, key, task.node_id)) key.resize(key.rfind('/'));
    if (is_held_on(holds, key, task.node_id)) return key;
  }
  return find_slot_hold(holds, task, task.node_id);
}

std::string describe_restore_hold(const Store& store, const ClusterTask& task) {
  const std::string key = find_restore_hold(store, task);
  if (key.empty()) return {};
  if (key == kRehearsalHold)
    return "not part of the rehearsal, because " + find_rehearsal_conflict(store, task);
  return "waiting for the restore of " + (key.starts_with("task/") ? "its data" : key);
}

}  // namespace panal
