// Decides on which of the host's addresses and ports the proxy is published. This code does no I/O.
#pragma once
#include <set>
#include <span>

#include "base/result.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// The proxy's container has the same port number.
struct ProxyPort {
  uint16_t port = 0;
  std::string ip = {};  // empty: all addresses
  auto operator<=>(const ProxyPort&) const = default;
};
using ProxyPorts = std::set<ProxyPort>;

// A further port is taken only for a working route. A change replaces the proxy, so a port that is
// `published` stays for as long as the settings have it.
ProxyPorts desired_proxy_ports(std::span<const HttpRoute> routes, const IngressSettings& settings,
                               const ProxyPorts& published);

// Fails if `settings` limit an entry point to some addresses, unless `before` does, too. `obstacle` names
// what needs all addresses.
Result<> check_listens_everywhere(const IngressSettings& settings, const IngressSettings& before,
                                  const std::string& obstacle);

// Returns true if a request that the route sends to this port of the proxy would come back to it.
bool loops_through(const HttpRoute& route, uint16_t port, std::span<const HttpRoute> routes);

}  // namespace panal
