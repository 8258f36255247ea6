#include "cli/container/ports.h"

#include <algorithm>
#include <map>
#include <vector>

#include "client/client.h"

namespace panal::cli {

namespace {

struct Port {
  int64_t container_port = 0, host_port = 0;
  std::string ip, protocol;
};

struct Range {
  int64_t first = 0, last = 0;
};

std::string format_address(const std::string& ip) { return ip.contains(':') ? "[" + ip + "]" : ip; }

std::string format_range(const std::string& group, Range range) {
  const size_t slash = group.rfind('/');
  const std::string ip = group.substr(0, slash), protocol = group.substr(slash);
  std::string text = std::to_string(range.first);
  if (range.last != range.first) text += "-" + std::to_string(range.last);
  return (ip.empty() ? text : format_address(ip) + ":" + text + "->" + text) + protocol;
}

}  // namespace

std::string format_container_ports(const JsonArray& api_ports) {
  std::vector<Port> ports;
  for (const auto& port : api_ports)
    ports.push_back({int_at(port, {"PrivatePort"}), int_at(port, {"PublicPort"}), string_at(port, {"IP"}),
                     string_at(port, {"Type"})});
  std::ranges::stable_sort(ports, [](const Port& a, const Port& b) {
    return std::tie(a.container_port, a.ip, a.host_port, a.protocol) <
           std::tie(b.container_port, b.ip, b.host_port, b.protocol);
  });
  std::vector<std::string> out, remapped;
  std::map<std::string, Range> open_ranges;
  std::vector<std::string> order;
  for (const Port& port : ports) {
    if (port.host_port != 0 && port.host_port != port.container_port) {
      remapped.push_back((port.ip.empty() ? "" : format_address(port.ip) + ":") +
                         std::to_string(port.host_port) + "->" + std::to_string(port.container_port) + "/" +
                         port.protocol);
      continue;
    }
    const std::string group = (port.host_port ? port.ip : "") + "/" + port.protocol;
    const auto [entry, is_new] = open_ranges.try_emplace(group, port.container_port, port.container_port);
    if (is_new) {
      order.push_back(group);
    } else if (port.container_port == entry->second.last + 1) {
      entry->second.last = port.container_port;
    } else if (port.container_port != entry->second.last) {
      out.push_back(format_range(group, entry->second));
      entry->second = {port.container_port, port.container_port};
    }
  }
  for (const auto& group : order) out.push_back(format_range(group, open_ranges[group]));
  out.insert(out.end(), remapped.begin(), remapped.end());
  return join(out, ", ");
}

}  // namespace panal::cli
