// Renders the backend of each route, with the rules of its middlewares. The rules read the variables that the
// frontend in haproxy_config.cc sets. This code does no I/O.
#pragma once
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

// Returns the `backend` sections, and the `userlist` sections that they need.
std::string render_haproxy_backends(std::span<const HttpRoute> routes, const RouteServers& servers,
                                    const HaproxyOptions& options);

}  // namespace panal
