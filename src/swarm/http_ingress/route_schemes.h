// Adjusts HTTP and HTTPS for the routes that leave them open, once the certificates of all hosts are known.
// This code does no I/O.
#pragma once
#include <span>

#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

struct TlsRequest {
  RouteTls source = RouteTls::kInternal;  // never kOff
  std::string secret = {};
  // The host is internal only because its name is private. If the ACME CA has signed it before, it still
  // does.
  bool keeps_acme = false;
  bool operator==(const TlsRequest&) const = default;
};
// Returns the certificate that each host needs. If its routes differ, an explicit choice wins over a
// default. Routes with an error count, too, so that they can send their 503.
std::map<std::string, TlsRequest> tls_requests(std::span<const HttpRoute> routes);
// Like tls_requests(), and with the proxy's default certificate if it needs one.
std::map<std::string, TlsRequest> proxy_tls_requests(std::span<const HttpRoute> routes,
                                                     const IngressSettings& settings);

// As in Traefik, a wildcard that any router, entry point or the default store names serves all routers.
void share_wildcards(std::vector<HttpRoute>& routes, const IngressSettings& settings);

// Redirects the labels without tls= on the hosts with a trusted certificate, and on no private host without
// one. It splits a route that has both.
void settle_https_redirects(std::vector<HttpRoute>& routes);

// Lets the Traefik routers that name neither entry points nor TLS serve HTTPS, too, as they do if the entry
// point turns TLS on. It leaves out the hosts whose other routes would change.
void offer_https(std::vector<HttpRoute>& routes, const IngressSettings& settings);

}  // namespace panal
