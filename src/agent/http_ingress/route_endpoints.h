// Finds the servers of routes: the tasks and standalone containers that should receive requests. Servers are
// never virtual IPs, because the proxy's pooled connections would stay on a task that has been removed. Pure.
#pragma once
#include <span>

#include "agent/http_ingress/server_tracker.h"
#include "swarm/http_ingress/route.h"

namespace panal {

struct Assignments;

// A serving task or container on one network.
struct RouteEndpoint {
  std::string task_id, address;
  uint16_t exposed_port = 0;  // 0 unless the container exposes exactly one port
};
// By source ID and network ID.
using RouteEndpoints = std::map<std::pair<std::string, std::string>, std::vector<RouteEndpoint>>;

// Leaves out the tasks on unreachable nodes, unless a service has no others.
RouteEndpoints collect_task_endpoints(const Assignments& assignments,
                                      const std::set<std::string>& unreachable_nodes,
                                      std::span<const RouteSource> sources);

struct RouteTargets {
  ServersByBackend servers;  // Has an entry for each route.
  // The IDs of the routes that need a port in their label, because a container does not expose exactly one.
  std::set<std::string> routes_without_port;
};
// A route has no servers while the proxy is not on its network. `networks` has the IDs of those that it is
// on.
RouteTargets find_route_targets(std::span<const HttpRoute> routes, const RouteEndpoints& endpoints,
                                const std::set<std::string>& networks);

}  // namespace panal
