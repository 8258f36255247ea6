#include "swarm/orchestrator/stale_devices.h"

#include <algorithm>

#include "model/device_offer.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

// A device that resets itself is back within this time, so its task does not leave the node.
static constexpr Duration kDeviceReturnTimeout = 10s;

bool has_stale_device(Draft& draft, const Service& service, const ClusterTask& task, const Node& node) {
  if (task.status.state != TaskState::kRunning) return false;
  const DeviceOffer& offer = node.description.device_offer;
  bool is_gone = false;
  for (const NamedDevice& held : task.devices) {
    if (held.units.empty()) continue;
    const NamedDevice* current = find_device(offer, held.name);
    if (current && !current->units.empty() && current->units != held.units) return true;
    // A device that the settings no longer allow is still connected, and its task keeps it.
    is_gone |= !current && allows_device(offer, held.name);
  }
  if (!is_gone || service.spec.mode != ServiceMode::kReplicated) return false;

  draft.wait_condition(service.meta.id).needs_every_pass = true;
  // A successor that has its node holds the device there, so that node no longer fits.
  const auto is_successor = [&](const std::string& id) {
    const ClusterTask& other = *draft.task(id);
    return other.slot == task.slot && other.node_id != task.node_id && should_run(other) &&
           is_placed(other) && other.meta.create_index > task.meta.create_index;
  };
  if (std::ranges::any_of(draft.tasks_of(service.meta.id), is_successor)) return true;
  const auto fits = [&](const auto& entry) {
    return entry.first != node.meta.id && try_place(draft, service, entry.second);
  };
  // The node was last written when the device disappeared, or later.
  return draft.has_elapsed(service.meta.id, node.meta.updated, kDeviceReturnTimeout) &&
         std::ranges::any_of(draft.base.nodes, fits);
}

}  // namespace panal
