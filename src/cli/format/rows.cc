#include "cli/format/rows.h"

#include <algorithm>
#include <tuple>

#include "cli/format/go_record.h"
#include "cli/format/values.h"

namespace panal::cli {

namespace {

// A range of consecutive port numbers. Both ends are inclusive.
struct PortRun {
  int64_t first = 0;
  int64_t last = 0;
};

// The IP address, which is empty for unpublished ports, and the protocol.
using PortGroup = std::pair<std::string, std::string>;

// Returns "IP:", or an empty string if there is no address.
std::string format_ip_prefix(const std::string& ip) {
  if (ip.empty()) return "";
  return (ip.contains(':') ? "[" + ip + "]" : ip) + ":";
}

std::string format_port_run(const PortGroup& group, PortRun run) {
  const auto& [ip, protocol] = group;
  std::string ports = std::to_string(run.first);
  if (run.last != run.first) ports += "-" + std::to_string(run.last);
  return (ip.empty() ? ports : format_ip_prefix(ip) + ports + "->" + ports) + "/" + protocol;
}

// Returns the image reference without its digest, or a short image ID; `no_trunc` keeps either whole. The
// daemon reports the image ID if the tag no longer refers to that image.
std::string format_image(const client::ContainerSummary& container, bool no_trunc) {
  const std::string& image = container.image;
  if (image.empty()) return "<no image>";
  if (no_trunc) return image;
  if (short_id(image) == short_id(container.image_id) && image.size() >= 12) return short_id(image);
  return image.substr(0, image.find('@'));
}

std::string format_names(std::vector<std::string> names, bool no_trunc) {
  // A legacy link gives a container an additional name of the form "PARENT/ALIAS".
  const auto is_link_alias = [](const std::string& name) { return name.contains('/'); };
  if (!no_trunc) std::erase_if(names, is_link_alias);
  return join(names, ",");
}

std::string format_mounts(const std::vector<client::ContainerMount>& mounts, bool no_trunc) {
  std::vector<std::string> out;
  for (const auto& mount : mounts) {
    const std::string& text = mount.name.empty() ? mount.source : mount.name;
    out.push_back(no_trunc ? text : ellipsize(text, 15));
  }
  return join(out, ",");
}

std::string format_container_size(const client::ContainerSummary& container) {
  std::string writable = format_size(static_cast<double>(container.writable_bytes), /*digits=*/3);
  if (container.total_bytes <= 0) return writable;
  return writable + " (virtual " + format_size(static_cast<double>(container.total_bytes), /*digits=*/3) +
         ")";
}

}  // namespace

// Consecutive ports with the same address and protocol (a group) are shown as one range (a run). The order is
// that of the Docker CLI: runs as they end, then the last run of each group, then the ports that are
// published under another number.
// Returns text such as "0.0.0.0:8080->80/tcp, 443/tcp". Consecutive ports are merged into a range unless the
// host port differs from the container port.
static std::string format_container_ports(std::vector<client::ContainerPort> ports) {
  std::ranges::stable_sort(ports, {}, [](const client::ContainerPort& port) {
    return std::tie(port.container_port, port.ip, port.host_port, port.protocol);
  });
  std::vector<std::string> out;
  std::vector<std::string> remapped;
  std::vector<std::pair<PortGroup, PortRun>> open_runs;
  for (const auto& port : ports) {
    if (port.host_port != 0 && port.host_port != port.container_port) {
      remapped.push_back(format_ip_prefix(port.ip) + std::to_string(port.host_port) + "->" +
                         std::to_string(port.container_port) + "/" + port.protocol);
      continue;
    }
    const PortGroup group{port.host_port != 0 ? port.ip : "", port.protocol};
    const PortRun single{port.container_port, port.container_port};
    const auto open = std::ranges::find(open_runs, group, &std::pair<PortGroup, PortRun>::first);
    // The ports are sorted, so each one repeats or extends the open run of its group, or starts a new run.
    if (open == open_runs.end())
      open_runs.emplace_back(group, single);
    else if (port.container_port <= open->second.last + 1)
      open->second.last = port.container_port;
    else
      out.push_back(format_port_run(group, std::exchange(open->second, single)));
  }
  for (const auto& [group, run] : open_runs) out.push_back(format_port_run(group, run));
  out.insert(out.end(), remapped.begin(), remapped.end());
  return join(out, ", ");
}

JsonObject container_row(const client::ContainerSummary& container, bool no_trunc) {
  const auto is_local_volume = [](const client::ContainerMount& mount) { return mount.driver == "local"; };
  return {
      {"Command", go_quote(no_trunc ? container.command : ellipsize(container.command, 20))},
      {"CreatedAt", format_go_time(container.created)},
      {"ID", no_trunc ? container.id : short_id(container.id)},
      {"Image", format_image(container, no_trunc)},
      {"Labels", labels_column(container.labels)},
      {"LocalVolumes", std::to_string(std::ranges::count_if(container.mounts, is_local_volume))},
      {"Mounts", format_mounts(container.mounts, no_trunc)},
      {"Names", format_names(container.names, no_trunc)},
      {"Networks", join(container.networks, ",")},
      {"Platform", container.platform},
      {"Ports", format_container_ports(container.ports)},
      {"RunningFor", format_time_since(container.created) + " ago"},
      {"Size", format_container_size(container)},
      {"State", container.state},
      {"Status", container.status},
  };
}

JsonObject image_row(const client::ImageSummary& image, const client::ImageReference& reference,
                     bool no_trunc) {
  // The daemon reports a negative container count or shared size if it has not computed the value.
  const auto size = static_cast<double>(image.size_bytes);
  const auto shared = static_cast<double>(image.shared_bytes);
  return {
      {"Containers", image.container_count < 0 ? "N/A" : std::to_string(image.container_count)},
      {"CreatedAt", format_go_time(image.created)},
      {"CreatedSince", format_time_since(image.created) + " ago"},
      {"Digest", reference.digest},
      {"ID", no_trunc ? image.id : short_id(image.id)},
      {"Repository", reference.repository},
      {"SharedSize", shared < 0 ? "N/A" : format_size(shared, /*digits=*/4)},
      {"Size", format_size(size, /*digits=*/3)},
      {"Tag", reference.tag},
      {"UniqueSize", shared < 0 ? "N/A" : format_size(size - shared, /*digits=*/4)},
      {"VirtualSize", format_size(size, /*digits=*/4)},
  };
}

JsonObject volume_row(const client::VolumeSummary& volume) {
  JsonObject out{{"Driver", volume.driver},
                 {"Labels", labels_column(volume.labels)},
                 {"Mountpoint", volume.mountpoint},
                 {"Name", volume.name},
                 {"Scope", volume.scope}};
  // Docker's templates have these fields for cluster volumes and disk usage, which a list lacks.
  for (const char* unknown : {"Availability", "Group", "Links", "Size", "Status"}) out[unknown] = "N/A";
  return out;
}

}  // namespace panal::cli
