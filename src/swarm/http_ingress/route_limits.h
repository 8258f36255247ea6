// Limits the size of the routes, which every node parses and loads into its proxy. A route counts once for
// each of its hosts and paths, as in `panal ingress ls`. Only writes are checked, so that stored routes keep
// working. This code does no I/O.
#pragma once
#include <map>
#include <string>

#include "base/result.h"
#include "swarm/http_ingress/route.h"
#include "swarm/http_ingress/traefik_labels.h"

namespace panal {

constexpr size_t kMaxRoutesPerSource = 5'000, kMaxRoutesPerSwarm = 20'000;

// The proxy's buffer for the headers of one message, and the part of it that is reserved for added ones.
constexpr size_t kProxyBufferBytes = 48 << 10, kProxyRewriteBytes = 8 << 10;

// Gives the route an error if the headers that it adds cannot fit in the buffer, and a warning if they fit
// only next to small ones. The proxy responds with 500 to what does not fit. This applies to stored routes,
// too.
void check_added_headers(HttpRoute& route);

// Counts the routes in the labels of one service or container. Unlike parsing them, this takes no more than
// linear time and memory.
size_t count_routes(const std::map<std::string, std::string>& labels, const IngressSettings& settings,
                    TraefikProvider provider = TraefikProvider::kSwarm);

// These take the number of routes of one source, and of all services.
Result<> check_route_limit(size_t count);
Result<> check_swarm_route_limit(size_t count);

}  // namespace panal
