// A service's ports that are published only on the nodes' loopback addresses. Docker's PortConfig has no host
// address, and stock clients drop unknown fields when they update a service. So the addresses are in the
// port's name, as in "panal.host-ip=127.0.0.1", which stays with the port in specs, tasks and revisions.
#pragma once
#include <algorithm>
#include <map>
#include <tuple>

#include "base/text.h"
#include "model/cluster.h"

namespace panal {

inline constexpr std::string_view kHostIpPrefix = "panal.host-ip=";
inline constexpr std::string_view kBothLoopbackIps = "127.0.0.1,::1";
inline constexpr const char* kHostIpRule = "a service can bind a port only to 127.0.0.1 or ::1";

inline bool is_service_host_ip(std::string_view address) {
  return address == "127.0.0.1" || address == "::1";
}

inline std::string loopback_port_name(std::string_view addresses) {
  return std::string(kHostIpPrefix).append(addresses);
}

// Returns none for a port that is published on all addresses.
inline std::vector<std::string> host_ips_of(const std::string& port_name) {
  if (!port_name.starts_with(kHostIpPrefix)) return {};
  return split(port_name.substr(kHostIpPrefix.size()), ',');
}

// Returns what precedes the published port in the short syntax, such as "[::1]:", once for each address.
inline std::vector<std::string> host_ip_prefixes(const std::string& port_name, const std::string& wildcard) {
  std::vector<std::string> prefixes = host_ips_of(port_name);
  for (std::string& address : prefixes)
    address = address.contains(':') ? "[" + address + "]:" : address + ":";
  if (prefixes.empty()) prefixes.push_back(wildcard);
  return prefixes;
}

inline bool is_loopback_port(const PortConfig& port) { return port.name.starts_with(kHostIpPrefix); }
inline bool is_loopback_host_port(const PortConfig& port) {
  return is_loopback_port(port) && port.mode == PublishMode::kHost;
}
inline bool has_loopback_ports(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.ports, is_loopback_port);
}

// Joins the entries of one port for 127.0.0.1 and ::1, because a spec may have each published number only
// once.
inline std::vector<PortConfig> merge_loopback_ports(const std::vector<PortConfig>& ports) {
  std::vector<PortConfig> out;
  std::map<std::tuple<uint32_t, uint32_t, std::string, std::string>, size_t> positions;
  for (const PortConfig& port : ports) {
    size_t position = out.size();
    if (is_loopback_port(port) && port.published != 0)
      position =
          positions.try_emplace({port.published, port.target, port.protocol, port.mode.name()}, position)
              .first->second;
    if (position == out.size())
      out.push_back(port);
    else if (out[position].name != port.name)
      out[position].name = loopback_port_name(kBothLoopbackIps);
  }
  return out;
}

}  // namespace panal
