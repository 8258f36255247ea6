// Decides whether a Traefik router serves HTTP and HTTPS, and with which certificates. This code does no I/O.
#pragma once
#include "swarm/http_ingress/traefik_instance.h"

namespace panal {

// One way in which requests reach a router.
struct RouterEntry {
  bool serves_http = false, serves_https = false;
  std::string middlewares = {};  // of its entry points
  TraefikOptions tls = {};       // its own or those of the entry point, with keys that start with "tls"
  bool has_own_tls = false;
};

// Takes the options "entrypoints" and "tls". Returns two entries if HTTP and HTTPS have different
// middlewares. Fails if no request on port 80 or 443 reaches the router, or if that is unknown.
Result<std::vector<RouterEntry>> take_router_entries(TraefikOptions& router, const TraefikInstance& instance,
                                                     std::vector<std::string>& warnings);

// Sets the route's schemes and certificates, even if it fails. `route.matches` must already be set.
Result<> apply_router_entry(const RouterEntry& entry, const TraefikInstance& instance,
                            const IngressSettings& settings, HttpRoute& route);

}  // namespace panal
