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

// Returns the ID of the network on which the proxy reaches the source.
Result<std::string> traefik_network(const RouteSource& source, const TraefikLabels& labels,
                                    const TraefikInstance& instance);
// Fails if Traefik itself would not read the source's labels.
Result<> check_provider(const RouteSource& source, const TraefikInstance& instance);

inline TraefikProvider provider_of(const RouteSource& source) {
  return source.is_container() ? TraefikProvider::kDocker : TraefikProvider::kSwarm;
}

// Returns the services of standalone containers, each with its container's URL, for stored routers that use
// "NAME@docker". It omits a name that several sources define.
std::map<std::string, TraefikOptions> container_services(
    const std::map<const RouteSource*, TraefikLabels>& sources, const TraefikInstance& instance);

}  // namespace panal
