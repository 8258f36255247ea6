// Converts Traefik's middleware "headers", which has custom headers, security headers and CORS. This code
// does no I/O.
#pragma once
#include "swarm/http_ingress/route.h"
#include "swarm/http_ingress/traefik_labels.h"

namespace panal {

// Takes the options that start with "headers.", and appends their steps to the route. `version` is Traefik's:
// "v2", "v3" or empty.
Result<> take_traefik_headers(TraefikOptions& middleware, const std::string& version, HttpRoute& route);

}  // namespace panal
