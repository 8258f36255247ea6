// Derives routes from Traefik's routers. A router that uses an option which may restrict access, and which
// Panal does not implement, gets an error, and so responds with 503. This code does no I/O.
#pragma once
#include "swarm/http_ingress/traefik_middlewares.h"

namespace panal {

// What the routers of all sources share.
struct TraefikContext {
  const IngressSettings& settings;
  const TraefikInstance& instance;
  const TraefikMiddlewares& middlewares;
};

// Chooses the certificates of a TCP router that terminates TLS. The keys of `tls` start with "tls".
Result<> apply_router_tls(TraefikOptions tls, const TraefikContext& context, HttpRoute& route);

// Returns one route for each router, or two if its entry points have different middlewares, and one more for
// each further port.
std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikContext& context);

// Adds the names of the TLS options that the routers have for each of their hosts.
void add_tls_options_by_host(const TraefikLabels& labels, const TraefikInstance& instance,
                             std::map<std::string, std::set<std::string>>& by_host);

}  // namespace panal
