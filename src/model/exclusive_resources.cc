#include "model/exclusive_resources.h"

#include <algorithm>
#include <set>

#include "model/device_labels.h"

namespace panal {

static std::set<std::string> exclusive_resources(const ServiceSpec& spec) {
  std::set<std::string> resources;
  for (const PortConfig& port : spec.ports)
    if (port.published != 0) resources.insert("port " + std::to_string(port.published) + "/" + port.protocol);
  for (const NetworkAttachment& network : spec.task.networks)
    if (network.target == "host") resources.insert("host network");
  for (const Mount& mount : spec.task.container.mounts)
    if (!mount.read_only && !mount.source.empty()) resources.insert("mount " + mount.source);
  if (spec.labels.contains(kDevicesLabel) || spec.labels.contains(kGpusLabel) ||
      !spec.task.reservations.generic.empty())
    resources.insert("devices");
  return resources;
}

bool takes_over_from(const ServiceSpec& holder, const ServiceSpec* before, const ServiceSpec& after) {
  const std::set<std::string> held = exclusive_resources(holder);
  const std::set<std::string> shared = before ? exclusive_resources(*before) : std::set<std::string>();
  return std::ranges::any_of(exclusive_resources(after), [&](const std::string& resource) {
    return held.contains(resource) && !shared.contains(resource);
  });
}

}  // namespace panal
