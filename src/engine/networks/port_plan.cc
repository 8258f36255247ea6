#include "engine/networks/port_plan.h"

#include <algorithm>
#include <tuple>

#include "network/subnet.h"

namespace panal {

// Returns whether a request opens its port at one of the target's routed addresses.
static bool opens_routed_port(const PortRequest& request, const PortTarget& target,
                              const std::string& address) {
  const std::string& host_ip = request.host_ip.empty() ? target.host_binding : request.host_ip;
  const bool covers_both_versions = request.host_ip.empty() && host_ip == "0.0.0.0";
  if (!covers_both_versions && is_ipv6_address(host_ip) != is_ipv6_address(address)) return false;
  // An additional network must not expose a port that is published for the host alone.
  return address == target.ipv4 || address == target.ipv6 || !is_loopback_ip(host_ip);
}

using RoutedPortKey = std::tuple<std::string, std::string, uint16_t>;  // Address, protocol and port.

static std::map<RoutedPortKey, PublishedPort> routed_ports(const PortTarget& target,
                                                           const std::vector<PortRequest>& requests) {
  std::map<RoutedPortKey, PublishedPort> out;
  for (const auto& address : target.routed_addresses)
    for (const auto& request : requests)
      if (opens_routed_port(request, target, address))
        out[{address, request.protocol, request.port}] = {
            .host_ip = is_ipv6_address(address) ? "::" : "0.0.0.0",
            .port = request.port,
            .protocol = request.protocol,
            .container_ip = address,
            .routed = true};
  return out;
}

PortPlan plan_ports(const std::vector<PublishedPort>& current, const PortTarget& target,
                    const std::vector<PortRequest>& configured) {
  // All host ports are published again if one of them leads to an address that is no longer the target.
  const bool has_moved = std::ranges::any_of(current, [&](const PublishedPort& port) {
    return !port.routed && port.container_ip != target.ipv4 && port.container_ip != target.ipv6;
  });
  PortPlan plan;
  auto missing = routed_ports(target, configured);
  for (const auto& port : current) {
    const bool is_kept =
        port.routed ? missing.erase({port.container_ip, port.protocol, port.port}) > 0 : !has_moved;
    (is_kept ? plan.kept : plan.stale).push_back(port);
  }
  for (auto& [key, port] : missing) plan.routed.push_back(std::move(port));

  if (!target.has_address() || !std::ranges::all_of(plan.kept, &PublishedPort::routed)) return plan;
  // Host ports keep their numbers when they move. With a routed network, the old ones may be too few or too
  // many for the new target, so the configuration applies instead.
  if (!has_moved || target.routed4 || target.routed6 ||
      std::ranges::any_of(current, &PublishedPort::routed)) {
    plan.requests = configured;
  } else {
    for (const auto& port : current)
      plan.requests.push_back({port.host_ip, port.protocol, port.port, port.host_port, port.host_port});
  }
  return plan;
}

}  // namespace panal
