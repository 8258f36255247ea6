#include "node/addresses.h"

#include <algorithm>

#include "base/text.h"
#include "model/swarm_ports.h"

namespace panal {

static constexpr const char* kInvalidListenAddress =
    "listen address must be an IP address or network interface (with optional port number)";
static constexpr const char* kInvalidAdvertiseAddress =
    "advertise address must be a non-zero IP address or network interface (with optional port number)";

static bool is_ipv6_text(const std::string& address) { return address.find(':') != std::string::npos; }

// Returns an empty string if there is no such interface.
static Result<std::string> interface_address(const HostAddresses& host, const std::string& interface) {
  // An IPv4 address takes precedence over IPv6 addresses.
  for (const bool ipv6 : {false, true}) {
    std::vector<std::string> found;
    for (const auto& [name, address] : host)
      if (name == interface && is_ipv6_text(address) == ipv6) found.push_back(address);
    if (found.size() > 1)
      return fail(Code::kInvalid, "interface " + interface + " has more than one " +
                                      (ipv6 ? "IPv6" : "IPv4") + " address (" + join(found, " and ") + ")");
    if (!found.empty()) return found[0];
  }
  return std::string();
}

Result<HostPort> listen_address(const HostAddresses& host, const std::string& requested) {
  auto parsed = parse_host_port(requested, kManagementPort);
  if (!parsed) return fail(Code::kInvalid, kInvalidListenAddress);
  TRY(const std::string address, interface_address(host, parsed->host));
  if (!address.empty()) parsed->host = address;
  if (!is_ip(parsed->host)) return fail(Code::kInvalid, kInvalidListenAddress);
  return *parsed;
}

Result<std::string> data_path_address(const HostAddresses& host, const std::string& requested) {
  if (requested.empty()) return requested;
  TRY(std::string address, interface_address(host, requested));
  if (!address.empty()) return address;
  if (is_ip(requested) && !is_unspecified_ip(requested)) return requested;
  return fail(Code::kInvalid, "data path address must be a non-zero IP address or network interface");
}

// The docker CLI recognizes these messages and appends the flag that solves the problem.
static std::string ambiguous_address_message(const HostAddresses& addresses) {
  if (addresses.empty()) return "could not find the system's IP address";
  const std::string& first = addresses[0].first;
  const bool same_interface = std::ranges::all_of(addresses, [&](const auto& a) { return a.first == first; });
  std::string list;
  for (size_t i = 0; i < addresses.size(); ++i) {
    if (i > 0) list += i + 1 == addresses.size() ? " and " : ", ";
    list += addresses[i].second;
    if (!same_interface) list += " on " + addresses[i].first;
  }
  return "could not choose an IP address to advertise since this system has multiple addresses on " +
         (same_interface ? "interface " + first : "different interfaces") + " (" + list + ")";
}

bool is_engine_bridge(const std::string& interface, const std::set<std::string>& bridges) {
  return interface.starts_with("br-") || interface.starts_with("panal") || interface == "docker0" ||
         interface == "docker_gwbridge" || bridges.contains(interface);
}

bool is_own_interface(const std::string& interface, const std::set<std::string>& bridges) {
  return interface == "panal-gw" || bridges.contains(interface);
}

Result<HostPort> advertised_address(const HostAddresses& host, const std::string& requested, uint16_t port,
                                    const std::set<std::string>& bridges) {
  if (!requested.empty()) {
    auto parsed = parse_host_port(requested, port);
    if (!parsed) return fail(Code::kInvalid, kInvalidAdvertiseAddress);
    TRY(const std::string address, interface_address(host, parsed->host));
    if (!address.empty()) parsed->host = address;
    if (!is_ip(parsed->host) || is_unspecified_ip(parsed->host))
      return fail(Code::kInvalid, kInvalidAdvertiseAddress);
    return *parsed;
  }
  // IPv6 is considered only on a host without IPv4, because an interface often has several IPv6 addresses.
  HostAddresses ipv4, ipv6;
  for (const auto& entry : host)
    if (!is_engine_bridge(entry.first, bridges)) (is_ipv6_text(entry.second) ? ipv6 : ipv4).push_back(entry);
  const HostAddresses& usable = ipv4.empty() ? ipv6 : ipv4;
  if (usable.size() != 1) return fail(Code::kInvalid, ambiguous_address_message(usable));
  return HostPort{usable[0].second, port};
}

}  // namespace panal
