#include "swarm/scheduler/pending_message.h"

#include <algorithm>
#include <numeric>
#include <vector>

#include "base/text.h"
#include "swarm/scheduler/devices.h"
#include "swarm/scheduler/generic_resources.h"
#include "swarm/scheduler/volume_plugins.h"
#include "swarm/spec/image_platforms.h"

namespace panal {

// The messages are in the order of SchedulingFilter.
static constexpr std::array<const char*, kFilterCount> kDockerMessages = {
    "not available for new tasks",
    "unsupported platform",
    "scheduling constraints not satisfied",
    "missing plugin",
    "devices not available",
    "data not restored",
    "insufficient resources",
    "max replicas per node limit exceed",
    "device already in use",
    "host-mode port already in use"};

std::string singular(const std::string& detail) {
  const size_t space = detail.find(' ');
  const std::string verb = detail.substr(0, space);
  const std::string rest = detail.substr(space);
  if (verb == "are") return "is" + rest;
  if (verb == "have") return "has" + rest;
  return (verb == "do" ? "does" : verb + "s") + rest;
}

void PendingMessageBuilder::add(SchedulingFilter filter, const std::string& detail) {
  ++counts_.at(static_cast<size_t>(filter));
  ++details_[detail];
}

std::string PendingMessageBuilder::message(const std::string& advice) const {
  if (details_.empty()) return "no suitable node";
  std::vector<std::pair<std::string, int>> details(details_.begin(), details_.end());
  std::ranges::stable_sort(details, std::greater(), &std::pair<std::string, int>::second);
  std::vector<std::string> explanations;
  explanations.reserve(details.size());
  for (const auto& [detail, nodes] : details)
    explanations.push_back(std::to_string(nodes) +
                           (nodes == 1 ? " node " + singular(detail) : " nodes " + detail));
  // Docker's wording has one message for each filter, starting with the one that rejected the most nodes.
  std::array<size_t, kFilterCount> order{};
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater(), [&](size_t i) { return counts_.at(i); });
  std::vector<std::string> docker_messages;
  for (const size_t i : order) {
    const int count = counts_.at(i);
    if (count == 0) continue;
    const std::string nodes = std::to_string(count) + (count == 1 ? " node" : " nodes");
    const std::string docker_message = kDockerMessages.at(i);
    docker_messages.push_back(static_cast<SchedulingFilter>(i) == SchedulingFilter::kAvailability
                                  ? nodes + " " + docker_message
                                  : docker_message + " on " + nodes);
  }
  return "no suitable node: " + join(explanations, ", ") + (advice.empty() ? "" : "; " + advice) + " (" +
         join(docker_messages, "; ") + ")";
}

WaitReason PendingMessageBuilder::reason() const {
  const bool lacks_devices = counts_.at(static_cast<size_t>(SchedulingFilter::kDevicesInUse)) > 0;
  return lacks_devices ? WaitReason::kDevice : WaitReason::kNoNode;
}

static std::string explain_availability(const Node& node) {
  if (node.state == NodeState::kDown) return "are down";
  if (node.state != NodeState::kReady) return "are not ready yet";
  return node.spec.availability == Availability::kDrain ? "are drained" : "are paused";
}

// Turns the key "node.labels.zone" and the value "a" into "zone=a".
static std::string format_label(const std::string& key, const std::string& value) {
  constexpr std::string_view kLabel = ".labels.";
  return key.substr(key.find(kLabel) + kLabel.size()) + "=" + value;
}

std::string explain_constraints(const std::vector<Constraint>& constraints, const Node& node) {
  const auto unsatisfied =
      std::ranges::find_if(constraints, [&](const Constraint& c) { return !matches(c, node); });
  if (unsatisfied == constraints.end()) return "do not match the constraints";
  const std::string key = lower(unsatisfied->key);
  const std::string& value = unsatisfied->value;
  if (key.starts_with("node.labels."))
    return (unsatisfied->equal ? "lack label " : "have label ") + format_label(unsatisfied->key, value);
  if (key.starts_with("engine.labels."))
    return (unsatisfied->equal ? "lack engine label " : "have engine label ") +
           format_label(unsatisfied->key, value);
  // Other keys lose their first component, so "node.role==manager" becomes "do not have role manager".
  return (unsatisfied->equal ? "do not have " : "have ") + key.substr(key.find('.') + 1) + " " + value;
}

static std::string format_memory(int64_t bytes) {
  const int64_t mib = bytes >> 20;
  return mib >= 1024 && mib % 1024 == 0 ? std::to_string(mib >> 10) + " GiB" : std::to_string(mib) + " MiB";
}

static std::string format_free_cpus(int64_t nano_cpus) {
  std::string text = std::to_string(nano_cpus / 1'000'000'000);
  // Adding 1000 and dropping the first digit pads the thousandths to three digits.
  std::string fraction = std::to_string(1000 + nano_cpus / 1'000'000 % 1000).substr(1);
  while (fraction.ends_with('0')) fraction.pop_back();
  if (!fraction.empty()) text += "." + fraction;
  return text + (text == "1" ? " free CPU" : " free CPUs");
}

std::string explain_resources(const ResourceLimits& requested, const Node& node,
                              const Reservations& reserved) {
  if (requested.nano_cpus > 0 && reserved.nano_cpus + requested.nano_cpus > node.description.nano_cpus)
    return "lack " + format_free_cpus(requested.nano_cpus);
  if (requested.memory_bytes > 0 &&
      reserved.memory_bytes + requested.memory_bytes > node.description.memory_bytes)
    return "lack " + format_memory(requested.memory_bytes) + " of free memory";
  const auto free = subtract_resources(node.description.generic_resources, reserved.generic);
  for (const auto& resource : requested.generic)
    if (!select_resources(free, {resource}))
      return resource.name.empty() ? "lack " + std::to_string(resource.count) + " free " + resource.kind
                                   : "lack a free " + resource.kind + "=" + resource.name;
  return "lack the reserved resources";
}

std::string explain_ports(const std::vector<PortConfig>& ports, const Reservations& reserved) {
  for (const auto& port : ports)
    if (port.mode == PublishMode::kHost && port.published &&
        reserved.host_ports.contains({port.protocol, port.published}))
      return "have port " + std::to_string(port.published) + "/" + port.protocol + " in use";
  return "have a published port in use";
}

std::string describe_failure(const Draft& draft, SchedulingFilter filter, const ClusterTask& task,
                             const Node& node) {
  const Reservations& reserved = draft.inventory.reservations_on(node.meta.id);
  switch (filter) {
    case SchedulingFilter::kPlatform:
      return "are " + node_platform(node.description).text() + ", which the image does not support";
    case SchedulingFilter::kConstraints:
      return explain_constraints(
          parse_constraints(task.spec.placement.constraints).value_or(std::vector<Constraint>{}), node);
    case SchedulingFilter::kVolumePlugins:
      return "lack the volume plugin " + *find_missing_volume_plugin(task.spec, node);
    case SchedulingFilter::kDeviceOffer:
      return explain_shortage(select_devices(node.description.device_offer, task.spec.devices, {}).error());
    case SchedulingFilter::kRestore:
      return "do not get its data from the restore";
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
