#include "sim/services/devices.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "model/device_labels.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/local_volume_records.h"
#include "swarm/scheduler/scheduler.h"

namespace panal::sim {

DeviceOffer machine_devices(UsbStick stick) {
  DeviceOffer offer{.patterns = {"/dev/stick", "/dev/ttyUSB*", "vendor.com/gpu=*"},
                    .devices = {{"vendor.com/gpu=0", {"c 195:0"}, /*is_gpu=*/true},
                                {"vendor.com/gpu=1", {"c 195:1"}, /*is_gpu=*/true},
                                {"vendor.com/gpu=all", {"c 195:0", "c 195:1"}}}};
  if (stick == UsbStick::kConnected)
    offer.devices.insert(offer.devices.begin(), {{"/dev/stick", {"c 188:0"}}, {"/dev/ttyUSB0", {"c 188:0"}}});
  return offer;
}

// The checkers of jobs and policies expect every task to find a node, so those services get no devices.
void add_random_devices(ServiceSpec& spec, Random& random) {
  static const std::vector<Labels> kRequests = {{{kDevicesLabel, "/dev/stick"}},
                                                {{kDevicesLabel, "/dev/ttyUSB0"}, {kGpusLabel, "1"}},
                                                {{kDevicesLabel, "vendor.com/gpu=all"}},
                                                {{kGpusLabel, "1"}},
                                                {{kGpusLabel, "device=1"}}};
  if (!is_job(spec.mode) && spec.labels.empty() && random.chance(0.35))
    spec.labels = kRequests[random.below(kRequests.size())];
}

bool have_common_unit(const std::vector<NamedDevice>& a, const std::vector<NamedDevice>& b) {
  for (const NamedDevice& first : a)
    for (const NamedDevice& second : b)
      if (std::ranges::find_first_of(first.units, second.units) != first.units.end()) return true;
  return false;
}

std::string find_device_violation(const Store& store, const ClusterTask& task) {
  if (!is_placed(task) || task.spec.devices.empty()) return {};
  const TaskDevices& requested = task.spec.devices;
  if (task.devices.size() != requested.paths.size() + requested.cdi_names.size() + requested.gpus.size())
    return "task " + task.meta.id + " was assigned without its devices";
  for (const auto& id : store.indexes.tasks_by_node(task.node_id)) {
    const ClusterTask& other = *store.task(id);
    if (id != task.meta.id && is_placed(other) && have_common_unit(task.devices, other.devices))
      return "tasks " + task.meta.id + " and " + id + " were assigned the same device";
  }
  return {};
}

// The devices of the task's own slot count as free.
static bool has_free_devices(const Store& store, const Node& node, const ClusterTask& task) {
  HeldDevices held;
  for (const auto& id : store.indexes.tasks_by_node(node.meta.id)) {
    const ClusterTask& other = *store.task(id);
    if (is_placed(other) && (other.service_id != task.service_id || other.slot != task.slot))
      held.insert(other.devices.begin(), other.devices.end());
  }
  return select_devices(node.description.device_offer, task.spec.devices, held).has_value();
}

bool is_starved_of_devices(const Store& store, const Service& service) {
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    if (task.spec.devices.empty() || !should_run(task) || task.status.state != TaskState::kPending ||
        task.status.wait_reason == WaitReason::kNone)
      return false;
    // The task does not leave its data for a free device.
    for (const Mount& mount : task.spec.container.mounts)
      if (const auto data = find_local_volume(store, mount.source, service.spec.name);
          data && data->node && !has_free_devices(store, *data->node, task))
        return true;
    return std::ranges::none_of(store.nodes, [&](const auto& entry) {
      const auto& [node_id, node] = entry;
      return (task.node_id.empty() || task.node_id == node_id) && is_schedulable(node) &&
             satisfies_constraints(task.spec, node) && has_free_devices(store, node, task);
    });
  });
}

}  // namespace panal::sim
