// Derives the routes of services and standalone containers from their labels. A label that cannot be used
// yields a route with an error, which responds with 503, so a protected site never becomes public. This code
// does no I/O.
//
// A router is a route in Traefik's labels.
#pragma once
#include <set>
#include <span>

#include "base/result.h"
#include "model/ingress_settings.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/route_schemes.h"
#include "swarm/http_ingress/traefik_labels.h"

namespace panal {

// Returns the labels that define routes under these settings. If there are none, the object is no source.
std::map<std::string, std::string> routing_labels(const std::map<std::string, std::string>& labels,
                                                  const IngressSettings& settings,
                                                  TraefikProvider provider = TraefikProvider::kSwarm);

// Returns the routes of all sources, ordered by rank. A route has an error if a source of a lower rank has
// one of its hosts and paths. That can happen after a rollback, or when Traefik's labels are turned on.
// Routes of the source kTraefikSource follow if the settings have routers of their own.
std::vector<HttpRoute> resolve_routes(std::span<const RouteSource> sources, const IngressSettings& settings);

// Returns the hosts for which Traefik used other TLS options than the default ones.
std::set<std::string> hosts_with_tls_options(std::span<const RouteSource> sources,
                                             const IngressSettings& settings);

// The findings about a source that a user is about to write.
struct RouteReview {
  struct Rejection {
    std::string label;
    // kInvalid for an invalid "panal.ingress" label, and kConflict for a host and path that is in use
    Error error;
  };
  std::vector<Rejection> rejections;
  std::vector<std::string> warnings;
};
// Checks the labels of `source`, and its hosts, paths and certificates against those of `others`. `others`
// may include the version that `source` replaces.
RouteReview review_routes(const RouteSource& source, std::span<const RouteSource> others,
                          const IngressSettings& settings);
// Fails with the first rejection of review_routes(), and otherwise returns its warnings.
Result<std::vector<std::string>> check_routes(const RouteSource& source, std::span<const RouteSource> others,
                                              const IngressSettings& settings);

}  // namespace panal
