// Detects whether a task listens on its published ports over IPv6. If it does, IPv6 clients reach it directly
// and keep their source addresses; otherwise their connections are proxied.
#include <algorithm>

#include "agent/task_executor.h"
#include "base/fd.h"
#include "base/text.h"
#include "engine/networks/listening_ports.h"

namespace panal {

// Tasks that an earlier release started have no IPv6 mesh address.
static bool has_mesh_address(const std::string& dir) {
  const std::string addresses = read_file(dir + "/if_inet6").value_or("");
  const auto lines = split(addresses, '\n');
  return std::ranges::any_of(lines, [](const auto& line) { return line.starts_with("fd70616e616c0000"); });
}

bool TaskExecutor::serves_ipv6(const std::string& container_id) {
  const auto live = deps_.containers.find(container_id);
  if (!live) return false;
  const Container& c = (*live)->record;
  const auto label = c.config.labels.find(kServiceLabel);
  const std::string dir = "/proc/" + std::to_string(c.state.pid) + "/net";
  if (c.state.pid == 0 || label == c.config.labels.end() || !has_mesh_address(dir)) return false;
  const auto bound_ports = [&](const char* table, SocketState state) {
    return listening_ports(read_file(dir + table).value_or(""), ListenScope::kNotLoopback, state);
  };
  const std::set<uint16_t> tcp = bound_ports("/tcp6", SocketState::kListening);
  const std::set<uint16_t> udp = bound_ports("/udp6", SocketState::kUnconnected);
  const auto service = std::ranges::find(assignments_.mesh_services, label->second,
                                         [](const Service& s) -> const auto& { return s.meta.id; });
  if (service == assignments_.mesh_services.end()) return false;
  return std::ranges::all_of(service->ports, [&](const PortConfig& p) {
    const auto port = static_cast<uint16_t>(p.target);
    if (p.mode != "ingress") return true;
    return (p.protocol == "tcp" && tcp.contains(port)) || (p.protocol == "udp" && udp.contains(port));
  });
}

}  // namespace panal
