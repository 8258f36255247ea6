// Derives the routes of services and standalone containers from their labels. A label that cannot be used
// yields a route with an error, which responds with 503, so a protected site never becomes public. Pure.
#pragma once
#include <span>

#include "base/result.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"

namespace panal {

// Returns the labels that define routes under these settings. If there are none, the object is no source.
std::map<std::string, std::string> routing_labels(const std::map<std::string, std::string>& labels,
                                                  const IngressSettings& settings);
// Returns the names of the secrets with passwords that the labels refer to.
std::vector<std::string> password_secrets(const std::map<std::string, std::string>& labels);

// Returns the routes of all sources, ordered by rank. A route loses the hosts and paths that a source of a
// lower rank has claimed. If none is left, it has an error and no matches.
std::vector<HttpRoute> resolve_routes(std::span<const RouteSource> sources, const IngressSettings& settings);

// Checks a source that a user is about to write. Fails with kInvalid for an invalid "panal.ingress" label,
// and with kConflict for a host and path that one of `others` has. Returns the warnings for the user.
Result<std::vector<std::string>> check_routes(const RouteSource& source, std::span<const RouteSource> others,
                                              const IngressSettings& settings);

struct TlsRequest {
  RouteTls source = RouteTls::kInternal;  // never kOff
  std::string secret = {};
  bool operator==(const TlsRequest&) const = default;
};
// Returns the certificate that each host needs. If its routes differ, a secret wins over ACME, and ACME over
// the internal CA. Routes with an error count, too, so that they can send their 503.
std::map<std::string, TlsRequest> tls_requests(std::span<const HttpRoute> routes);

}  // namespace panal
