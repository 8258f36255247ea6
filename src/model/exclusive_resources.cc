#include "model/exclusive_resources.h"

#include <algorithm>
#include <set>

#include "base/path.h"
#include "model/device_labels.h"

namespace panal {

static std::set<std::string> exclusive_resources(const ServiceSpec& spec) {
  std::set<std::string> resources;
  for (const PortConfig& port : spec.ports)
    if (port.published != 0) resources.insert("port " + std::to_string(port.published) + "/" + port.protocol);
  for (const NetworkAttachment& network : spec.task.networks)
    if (network.target == "host") resources.insert("host network");
  if (spec.labels.contains(kDevicesLabel) || spec.labels.contains(kGpusLabel) ||
      !spec.task.reservations.generic.empty())
    resources.insert("devices");
  return resources;
}

static bool have_common_data(const Mount& a, const Mount& b) {
  if (a.type != b.type || a.source.empty() || b.source.empty()) return false;
  if (a.type != "bind") return a.type != "image" && a.source == b.source;
  const std::string first = clean_absolute_path(a.source + "/" + a.subpath);
  const std::string second = clean_absolute_path(b.source + "/" + b.subpath);
  return is_within(first, second) || is_within(second, first);
}

bool writes_data_of(const std::vector<Mount>& writer, const std::vector<Mount>& user) {
  return std::ranges::any_of(writer, [&](const Mount& written) {
    return !written.read_only &&
           std::ranges::any_of(user, [&](const Mount& used) { return have_common_data(written, used); });
  });
}

bool takes_over_from(const ServiceSpec& holder, const ServiceSpec* before, const ServiceSpec& after) {
  for (const Mount& mount : holder.task.container.mounts) {
    const auto writes = [&](const ServiceSpec& spec) {
      return writes_data_of(spec.task.container.mounts, {mount});
    };
    if (!mount.read_only && writes(after) && !(before && writes(*before))) return true;
  }
  const std::set<std::string> held = exclusive_resources(holder);
  const std::set<std::string> shared = before ? exclusive_resources(*before) : std::set<std::string>();
  return std::ranges::any_of(exclusive_resources(after), [&](const std::string& resource) {
    return held.contains(resource) && !shared.contains(resource);
  });
}

}  // namespace panal
