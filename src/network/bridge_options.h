// Options of a bridge network by Docker's names, read once into what they mean; pure.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "base/result.h"

namespace panal {

/// Of one family: how a network's containers and the world outside reach each other.
enum class GatewayMode {
  kNat,
  kRouted,       // by the containers' own addresses: published ports are open there
  kUnprotected,  // as kNat, and all ports are open to whoever has a route to the container
  kIsolated,     // the host has no address on the bridge; for internal networks
};

struct BridgeOptions {
  std::string name, host_binding = "", interface_prefix = "eth";
  std::string snat4 = {}, snat6 = {};  // source address of outgoing traffic; empty: masquerade
  int mtu = 1500;
  bool icc = true, masquerade = true, inhibit_ipv4 = false;
  GatewayMode mode4 = GatewayMode::kNat, mode6 = GatewayMode::kNat;
  GatewayMode mode(bool ipv6) const { return ipv6 ? mode6 : mode4; }
  bool is_routed(bool ipv6) const { return mode(ipv6) == GatewayMode::kRouted; }
};

/// Refuses values that say nothing, and by name what is not there.
Result<BridgeOptions> parse_bridge_options(const std::map<std::string, std::string>& options);

/// com.docker.network.enable_ipv4 or enable_ipv6, which stand for fields of the request; nothing: not given.
Result<std::optional<bool>> parse_ip_version_option(const std::map<std::string, std::string>& options,
                                                    const std::string& key);

}  // namespace panal
