// Parses and validates the driver options of a bridge network, which have Docker's names. This code does no
// I/O.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"

namespace panal {

// How the containers of a network and external hosts reach each other, for one IP version.
enum class GatewayMode {
  kNat,
  kRouted,       // No NAT: published ports and ICMP are open on the container's address.
  kUnprotected,  // Like kNat, but any host with a route can reach all ports.
  kIsolated,     // The host has no address on the bridge. Only for internal networks.
};

struct BridgeOptions {
  // `name` is the bridge interface, and `host_binding` is the default host address for published ports.
  std::string name, host_binding = "", interface_prefix = "eth";
  std::string snat4 = {}, snat6 = {};  // Source of outgoing traffic; empty to masquerade.
  // Clients on these host interfaces may reach published ports at the container's own address.
  std::vector<std::string> trusted_interfaces = {};
  int mtu = 1500;
  // `icc` allows inter-container communication. `inhibit_ipv4` leaves only the bridge itself without an IPv4
  // address; containers still get one.
  bool icc = true, masquerade = true, inhibit_ipv4 = false;
  GatewayMode mode4 = GatewayMode::kNat, mode6 = GatewayMode::kNat;
  GatewayMode mode(bool ipv6) const { return ipv6 ? mode6 : mode4; }
  bool is_routed(bool ipv6) const { return mode(ipv6) == GatewayMode::kRouted; }
};

// Rejects invalid values, and unsupported options that start with "com.docker.network.". Any other unknown
// option is ignored.
Result<BridgeOptions> parse_bridge_options(const std::map<std::string, std::string>& options);

// Parses com.docker.network.enable_ipv4 or enable_ipv6, which replace fields of the create request. Returns
// nullopt if the option is not set.
Result<std::optional<bool>> parse_ip_version_option(const std::map<std::string, std::string>& options,
                                                    const std::string& key);

}  // namespace panal
