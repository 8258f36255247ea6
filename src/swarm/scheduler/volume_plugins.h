// The scheduler's filter for volume plugins. As in Docker, it applies only to new tasks, so a plugin that
// restarts does not move the tasks of its node.
#pragma once
#include <algorithm>

#include "model/cluster.h"

namespace panal {

// Returns the first volume driver of the task that the node lacks, or null. The drivers "local" and "panal"
// are built in, so they need no plugin.
inline const std::string* find_missing_volume_plugin(const TaskSpec& spec, const Node& node) {
  for (const Mount& mount : spec.container.mounts) {
    const std::string& driver = mount.driver_name;
    if (mount.type != "volume" || driver.empty() || driver == "local" || driver == "panal") continue;
    if (std::ranges::count(node.description.volume_plugins, driver) == 0) return &driver;
  }
  return nullptr;
}

}  // namespace panal
