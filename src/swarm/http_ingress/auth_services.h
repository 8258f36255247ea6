// Finds the services that routes ask for forward authentication. Such a service must have routing labels
// itself, unless one of Traefik's files names it. This code does no I/O.
#pragma once
#include <span>

#include "swarm/http_ingress/route.h"

namespace panal {

// Sets the source and the network of each ForwardAuth step. A route whose service is unknown gets an error.
void link_auth_services(std::span<const RouteSource* const> sources, std::span<HttpRoute> routes);

// Returns the name of the backend that leads to the service of a linked step.
std::string auth_backend_id(const middleware::ForwardAuth& auth);
// Returns those backends as routes without matches.
std::vector<HttpRoute> auth_backends(std::span<const HttpRoute> routes);

}  // namespace panal
