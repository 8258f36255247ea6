// Finds the servers of routes: the tasks and standalone containers that should receive requests. Servers are
// never virtual IPs, because the proxy's pooled connections would stay on a task that has been removed. This
// code does no I/O.
#pragma once
#include <span>

#include "agent/http_ingress/server_tracker.h"
#include "base/result.h"
#include "swarm/http_ingress/route.h"

namespace panal {

struct Assignments;

// What the node knows about the swarm's tasks. See NodeTables.
struct RouteTables {
  const Assignments& assignments;
  const std::set<std::string>& unreachable_nodes;
  const std::set<std::string>& outdated_networks;
  std::string node_id = {};
};

// A task or a container on one network.
struct RouteEndpoint {
  // On the host's network, the address is kHostGatewayName for this node, and empty for one that is out of
  // reach.
  std::string task_id, address;
  uint16_t exposed_port = 0;  // 0 unless the container exposes exactly one port
  bool is_serving = true;     // false while a task starts or drains
  bool operator==(const RouteEndpoint&) const = default;
};

struct RouteEndpoints {
  using ByNetwork = std::map<std::string, std::vector<RouteEndpoint>>;
  std::map<std::string, ByNetwork> by_source;
  // The IDs of the networks whose endpoints are up to date. This excludes a network whose table has not
  // arrived yet, and one that has been removed.
  std::vector<std::string> up_to_date_networks;
  bool operator==(const RouteEndpoints&) const = default;
};

// Returns the tasks of the services in `sources`, by network. It leaves out the tasks on unreachable nodes,
// unless a service has no other serving task.
RouteEndpoints collect_task_endpoints(const RouteTables& tables, std::span<const RouteSource> sources);

// The IPv4 addresses of the names of upstreams, and of kHostGatewayName.
using UpstreamAddresses = std::map<std::string, Result<std::vector<std::string>>>;
// Returns the key for the containers that a host stands for, which differ between Panal's and Traefik's
// routes.
std::string upstream_container_key(const HttpRoute& route, const std::string& host);

struct RouteTargets {
  ServersByBackend servers;  // Has an entry for each route, by its ID.
  // The IDs of the routes that need a port in their label, because a container does not expose exactly one.
  std::set<std::string> routes_without_port;
  std::map<std::string, std::string> errors;  // Why an external route lacks a server, by its ID.
  // `servers` has a task that the tables have removed, so the node must not acknowledge them.
  bool keeps_removed_task = false;
};

// `networks` has the IDs of the networks that the proxy is on, and `in_use` its current servers. After a
// route has moved to another network, the tasks that the proxy cannot reach there keep serving on the
// previous one.
RouteTargets find_route_targets(std::span<const HttpRoute> routes, const RouteEndpoints& endpoints,
                                const std::set<std::string>& networks, const std::set<ProxyServer>& in_use,
                                const UpstreamAddresses& addresses = {});

// Returns the IDs of the networks on which a source of routes has a task or a container. The proxy stays on
// such a network after the routes have moved, because leaving it would cut their WebSockets.
std::set<std::string> occupied_networks(const RouteEndpoints& endpoints);

}  // namespace panal
