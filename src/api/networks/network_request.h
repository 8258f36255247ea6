// Decodes the request that creates a network.
#pragma once
#include "api/api.h"

namespace panal {

struct NetworkCreateOptions {
  Network network;
  std::string scope;
  std::optional<bool> enable_ipv4, enable_ipv6;
  std::vector<std::string> warnings;
};

Result<NetworkCreateOptions> parse_network_request(ApiDeps& deps, int api_minor_version, const Json& json);

// A config-only network is always local, because each node defines its own.
inline bool is_cluster_network(const NetworkCreateOptions& request) {
  return !request.network.config_only && (request.network.driver == "overlay" || request.scope == "swarm");
}

}  // namespace panal
