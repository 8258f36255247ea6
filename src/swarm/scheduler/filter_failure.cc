#include "swarm/scheduler/filter_failure.h"

#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/volume_plugins.h"
#include "swarm/spec/image_platforms.h"

namespace panal {

std::string describe_failure(const Draft& draft, SchedulingFilter filter, const ClusterTask& task,
                             const Node& node) {
  const Reservations& reserved = draft.inventory.reservations_on(node.meta.id);
  switch (filter) {
    case SchedulingFilter::kRelease:
      return "run Panal " + node.description.engine_version + ", which is too old for this service";
    case SchedulingFilter::kPlatform:
      return "are " + node_platform(node.description).text() + ", which the image does not support";
    case SchedulingFilter::kConstraints:
      return explain_constraints(
          parse_constraints(task.spec.placement.constraints).value_or(std::vector<Constraint>{}), node);
    case SchedulingFilter::kVolumePlugins:
      return "lack the volume plugin " + *find_missing_volume_plugin(task.spec, node);
    case SchedulingFilter::kDeviceOffer:
      return explain_shortage(select_devices(node.description.device_offer, task.spec.devices, {}).error());
    case SchedulingFilter::kDevicesInUse:
      return explain_shortage(
          select_devices(node.description.device_offer, task.spec.devices, reserved.devices).error());
    case SchedulingFilter::kResources:
      return explain_resources(task.spec.reservations, node, reserved);
    case SchedulingFilter::kMaxReplicas:
      return "have reached the limit of " + std::to_string(task.spec.placement.max_replicas) +
             " replicas per node";
    case SchedulingFilter::kHostPorts:
      return explain_ports(task.ports, reserved);
    default:
      return explain_availability(node);
  }
}

}  // namespace panal
