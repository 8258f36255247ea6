// Derives routes from the labels of Traefik's Docker and Swarm providers. A router that uses anything that
// Panal does not implement gets an error, and so responds with 503. This code does no I/O.
//
// A source is a service or a container with routing labels. A match is one host and path of a route, and an
// empty host matches any.
#pragma once
#include "model/ingress_settings.h"
#include "swarm/http_ingress/route.h"
#include "swarm/http_ingress/traefik_middlewares.h"

namespace panal {

bool is_traefik_label(std::string_view key);
bool is_traefik_enabled(const std::map<std::string, std::string>& labels);

// The labels of one source, grouped by what they configure. Traefik ignores the case of keys, so all names
// are lowercase.
struct TraefikLabels {
  std::map<std::string, TraefikOptions> routers, services, middlewares;
  std::string network;
  std::string error;            // about a label that belongs to no router, and so affects all of them
  bool has_tcp_or_udp = false;  // such routers are ignored, and the user gets a warning
};
TraefikLabels group_traefik_labels(const std::map<std::string, std::string>& labels);

// The middlewares of all sources. As in Traefik, a router may use one that another source defines.
class TraefikMiddlewares {
 public:
  void add(const TraefikLabels& labels);
  // A source's own definition comes first. Fails if there is none, or if the others disagree.
  Result<Middleware> find(const std::string& name, const TraefikLabels& own) const;

 private:
  std::map<std::string, std::optional<TraefikOptions>> definitions_;  // nullopt: they disagree
};

// Returns one route for each router.
std::vector<HttpRoute> parse_traefik_routes(const RouteSource& source, const TraefikLabels& labels,
                                            const TraefikMiddlewares& middlewares,
                                            const IngressSettings& settings);

}  // namespace panal
