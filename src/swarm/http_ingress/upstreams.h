// The rules for routes that leave the containers' networks: to the host's network, or to an upstream, which
// is a server that a route names by its address. This code does no I/O.
#pragma once
#include "base/result.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Stands for the proxy's own node.
constexpr const char* kHostGatewayName = "host.docker.internal";
constexpr size_t kMaxUpstreams = 16;

bool is_loopback_host(const std::string& host);
// Returns true for an IPv4 unicast address that is neither loopback nor link-local.
bool is_upstream_address(const std::string& address);
// Accepts such an address, or a DNS name.
Result<std::string> parse_upstream_host(std::string_view text);
// Returns the name for the TLS handshake with a host, which is empty for an address.
std::string tls_server_name_of(const std::string& host, RouteProtocol protocol);

inline bool is_external(const HttpRoute& route) {
  return !route.upstreams.empty() || route.network_id == kHostRouteNetwork;
}
// Sets the error of an external route that an image may have defined, or that leads back to the proxy.
void check_external_route(const RouteSource& source, HttpRoute& route);

}  // namespace panal
