// Decides which tasks wait for a restore from an off-site backup. It does no I/O.
#pragma once
#include "store/store.h"

namespace panal {

// Returns the keys of RestoreHolds that the task depends on. `node` expands the templates in their names.
std::vector<std::string> restore_keys(const ClusterTask& task, const Node& node);
// Returns the key that keeps an assigned task from its node, or an empty string.
std::string find_restore_hold(const Store& store, const ClusterTask& task);

}  // namespace panal
