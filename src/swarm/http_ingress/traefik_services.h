// Applies the Traefik service of a router, which labels or a file define, to its route. This code does no
// I/O.
#pragma once
#include "swarm/http_ingress/traefik_instance.h"

namespace panal {

// Sets the route's protocol, and its port and network or its upstreams, and appends its sticky cookie.
// `reference` may be empty.
Result<> apply_traefik_service(const std::string& reference, const RouteSource& source,
                               const TraefikLabels& labels, const TraefikInstance& instance,
                               HttpRoute& route);

inline TraefikProvider provider_of(const RouteSource& source) {
  return source.is_container() ? TraefikProvider::kDocker : TraefikProvider::kSwarm;
}

}  // namespace panal
