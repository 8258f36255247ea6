#include "agent/task_readiness.h"

#include <algorithm>

#include "agent/task_container.h"
#include "base/fd.h"
#include "base/text.h"
#include "engine/networks/listening_ports.h"
#include "swarm/mesh_service.h"

namespace panal {

static constexpr Duration kListenTimeout = 5s;
static constexpr Duration kAnyPortTimeout = 500ms;
// The prefix of the mesh's IPv6 addresses, in the format of /proc/net/if_inet6.
static constexpr std::string_view kMeshIpv6Prefix = "fd70616e616c0000";

// Returns null unless the container's service publishes a port in the routing mesh.
static const Service* find_mesh_service(const Container& container, const Assignments& assignments) {
  const auto label = container.config.labels.find(kServiceLabel);
  if (label == container.config.labels.end()) return nullptr;
  for (const Service& service : assignments.mesh_services)
    if (service.meta.id == label->second) return &service;
  return nullptr;
}

// `port` has the form "80/tcp".
static void add_tcp_port(std::set<uint16_t>& ports, std::string_view port) {
  if (port.ends_with("/tcp"))
    ports.insert(static_cast<uint16_t>(parse_int(port.substr(0, port.size() - 4)).value_or(0)));
}

static std::set<uint16_t> published_tcp_ports(const Container& container, const Assignments& assignments) {
  std::set<uint16_t> ports;
  for (const auto& [port, bindings] : container.host.port_bindings) add_tcp_port(ports, port);
  if (const Service* service = find_mesh_service(container, assignments))
    for (const PortConfig& port : mesh_service_ports(*service))
      if (port.mode == PublishMode::kIngress && port.protocol == "tcp")
        ports.insert(static_cast<uint16_t>(port.target));
  return ports;
}

bool is_accepting_connections(const Container& container, const Assignments& assignments, bool is_on_overlay,
                              Duration waited) {
  // A container with a health check needs no wait, because the check decides when it is ready.
  if (!container.state.health.empty() || waited >= kListenTimeout) return true;
  if (const auto published = published_tcp_ports(container, assignments); !published.empty())
    return is_listening_on_all(container.state.pid, published);
  if (!is_on_overlay) return true;

  std::set<uint16_t> exposed;
  for (const auto& [port, unused] : container.config.exposed_ports) add_tcp_port(exposed, port);
  // A task that exposes no port may never listen, so it gets a shorter timeout. An empty set matches any
  // port.
  return (exposed.empty() && waited >= kAnyPortTimeout) ||
         is_listening_externally(container.state.pid, exposed);
}

// Tasks that an earlier release started have no IPv6 mesh address.
static bool has_ipv6_mesh_address(const std::string& net_dir) {
  const std::string addresses = read_file(net_dir + "/if_inet6").value_or("");
  const auto lines = split(addresses, '\n');
  return std::ranges::any_of(lines, [](const auto& line) { return line.starts_with(kMeshIpv6Prefix); });
}

bool listens_on_ipv6(const Container& container, const Assignments& assignments) {
  const Service* service = find_mesh_service(container, assignments);
  const std::string net_dir = "/proc/" + std::to_string(container.state.pid) + "/net";
  if (!service || container.state.pid == 0 || !has_ipv6_mesh_address(net_dir)) return false;

  const auto bound_ports = [&](const char* table, SocketState state) {
    return listening_ports(read_file(net_dir + table).value_or(""), ListenScope::kNotLoopback, state);
  };
  const std::set<uint16_t> tcp = bound_ports("/tcp6", SocketState::kListening);
  const std::set<uint16_t> udp = bound_ports("/udp6", SocketState::kUnconnected);
  return std::ranges::all_of(mesh_service_ports(*service), [&](const PortConfig& port) {
    if (port.mode != PublishMode::kIngress) return true;
    const auto target = static_cast<uint16_t>(port.target);
    return (port.protocol == "tcp" && tcp.contains(target)) ||
           (port.protocol == "udp" && udp.contains(target));
  });
}

}  // namespace panal
