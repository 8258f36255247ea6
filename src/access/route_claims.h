// Predicts whether a route would receive requests that another one has. It follows the order of the proxy's
// route table (swarm/http_ingress/route_maps.h and route_rules.h), and counts a tie as a takeover.
#pragma once
#include <span>

#include "store/store.h"
#include "swarm/http_ingress/route.h"

namespace panal::access {

// One host and path of a route, with everything that decides its rank.
struct RouteClaim {
  std::string label = {};
  RouteMatch match = {};
  PlainHttp plain_http = PlainHttp::kServe;
  bool serves_https = true, is_protected = false, has_explicit_priority = false;
  uint16_t entry_port = 0;
  bool operator==(const RouteClaim&) const = default;
};

// It reads Traefik's labels even if they are turned off, because Traefik itself may serve them.
std::vector<RouteClaim> claims_of(Labels labels, const IngressSettings& settings);
// The routers that were imported from Traefik's own configuration.
std::vector<RouteClaim> imported_claims(const IngressSettings& settings);

// Whether the claim names `host`, or a host of that wildcard. A fallback for all hosts names none.
bool names_host(const RouteClaim& claim, const std::string& host);
// Whether `claim` can receive a request that `other` receives while the user has only the claims `held`.
bool takes_requests(const RouteClaim& claim, const RouteClaim& other, std::span<const RouteClaim> held);

}  // namespace panal::access
