// The host name of the web UI, which no route may have. Every proxy gets the keys of the routes'
// certificates, so a worker could otherwise pose as the web UI. This code does no I/O.
//
// The name reaches the nodes as a route source without routing labels. For HTTP-01, it has one route, so that
// the proxies run and answer the challenge. It redirects to the web UI.
#pragma once
#include <span>

#include "model/certificates.h"
#include "model/container_json.h"
#include "model/ingress_settings.h"
#include "store/objects.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// The ID and the name of the source.
constexpr const char* kWebUiSource = "web-ui";
constexpr const char* kReservedHostLabel = "panal.web-ui";

struct ReservedHost {
  static constexpr const char* kObjectId = "web-ui-host";
  std::string host = {};  // empty: none is reserved
  uint16_t port = 0;
  std::string acme_thumbprint = {};
  // A proxy answers challenges only for hosts with a certificate. No one trusts this one.
  std::string placeholder_pem = {};
  WallTime requested = {};  // Each request of an admin ends the backoff of the orders.
};
template <class A>
void fields(A& a, ReservedHost& reserved) {
  a("Host", reserved.host);
  a("Port", reserved.port);
  a("Thumbprint", reserved.acme_thumbprint);
  a("Placeholder", reserved.placeholder_pem);
  time_field(a, "Requested", reserved.requested);
}

std::optional<RouteSource> reserved_host_source(const ObjectTable& objects);
// Returns an empty string if no source reserves a name.
std::string find_reserved_host(std::span<const RouteSource> sources);
std::vector<HttpRoute> reserved_host_routes(const RouteSource& source, const IngressSettings& settings);
ServedCertificate reserved_host_certificate(const RouteSource& source);

// Whether the name of a route or a certificate is the reserved one, or its wildcard.
bool covers_reserved_host(const std::string& name, const std::string& reserved);
// Takes from a route what covers the name, and returns why, or an empty string if nothing does. A route
// without any other host gets that as its error.
std::string keep_off_reserved_host(HttpRoute& route, const std::string& reserved);

}  // namespace panal
