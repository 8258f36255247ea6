// Derives routes from the TCP routers of Traefik that forward a whole further entry point. Other TCP routers
// have no route. A route that `serves_https` takes TLS for the server name in its match, and passes it
// through if it has no certificate. This code does no I/O.
#pragma once
#include <span>

#include "swarm/http_ingress/traefik_routers.h"

namespace panal {

std::vector<HttpRoute> parse_tcp_routes(const RouteSource& source, const TraefikLabels& labels,
                                        const TraefikContext& context);
// Returns true if the source has a TCP or UDP router that is not among its `routes`.
bool has_ignored_routers(const RouteSource& source, const std::vector<HttpRoute>& routes);
// Takes the ports of TCP routes away from the HTTP routes, and closes those with an unsupported TCP router.
void settle_tcp_ports(std::span<const RouteSource> sources, const TraefikOptions& options,
                      std::vector<HttpRoute>& routes);

}  // namespace panal
