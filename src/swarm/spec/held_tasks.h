// Decides which tasks wait for a restore from an off-site backup. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Returns the keys of RestoreHolds that the task depends on. `node` expands the templates in their names.
std::vector<std::string> restore_keys(const ClusterTask& task, const Node& node);
// Slot 0 stands for all tasks of the service.
std::string task_hold_key(const std::string& service_name, uint64_t slot);
std::string creation_hold_key(const std::string& volume_name);
bool is_held_on(const RestoreHolds& holds, const std::string& key, const std::string& node_id);
// Applies only the holds of the task's slot and of its whole service.
bool restore_allows_node(const Store& store, const ClusterTask& task, const std::string& node_id);
// Returns the key that keeps an assigned task from its node, or an empty string. kRehearsalHold never ends.
std::string find_restore_hold(const Store& store, const ClusterTask& task);
// Returns the same as a message for the task's status.
std::string describe_restore_hold(const Store& store, const ClusterTask& task);

}  // namespace panal
