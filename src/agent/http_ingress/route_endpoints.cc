#include "agent/http_ingress/route_endpoints.h"

#include <algorithm>

#include "swarm/assignments.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/table.h"
#include "swarm/http_ingress/upstreams.h"

namespace panal {

// The WireGuard tunnel does not lead to a node's host network, and requests must not bypass it.
static void add_host_tasks(const RouteTables& tables, RouteEndpoints& endpoints) {
  const Assignments& assignments = tables.assignments;
  if (!assignments.http || assignments.http->host_tasks.empty()) return;
  std::set<std::string_view> own_tasks, reachable_services;
  for (const ClusterTask& task : assignments.tasks) own_tasks.insert(task.meta.id);
  for (const HostTask& task : assignments.http->host_tasks)
    if (!tables.unreachable_nodes.contains(task.node_id)) reachable_services.insert(task.service_id);
  for (const HostTask& task : assignments.http->host_tasks) {
    if (tables.unreachable_nodes.contains(task.node_id) && reachable_services.contains(task.service_id))
      continue;
    RouteEndpoint endpoint{task.id, "", task.exposed_port};
    if (own_tasks.contains(task.id))
      endpoint.address = kHostGatewayName;
    else if (!assignments.transport.uses_tunnel() && is_upstream_address(task.node_address))
      endpoint.address = task.node_address;
    endpoints.by_source[task.service_id][kHostRouteNetwork].push_back(std::move(endpoint));
  }
}

RouteEndpoints collect_task_endpoints(const RouteTables& tables, std::span<const RouteSource> sources) {
  std::set<std::string_view> services;
  for (const RouteSource& source : sources) services.insert(source.id);
  const auto is_reachable = [&tables](const EndpointRow& row) {
    return !tables.unreachable_nodes.contains(row.node_id);
  };

  RouteEndpoints endpoints;
  for (const NetworkTable& table : tables.assignments.networks) {
    const std::string& network_id = table.network.meta.id;
    if (!tables.outdated_networks.contains(network_id)) endpoints.up_to_date_networks.push_back(network_id);
    std::set<std::string_view> reachable_services;
    for (const EndpointRow& row : table.rows)
      if (row.serving && is_reachable(row)) reachable_services.insert(row.service_id);
    for (const EndpointRow& row : table.rows)
      if (services.contains(row.service_id) &&
          (is_reachable(row) || !reachable_services.contains(row.service_id)))
        endpoints.by_source[row.service_id][network_id].push_back(
            {row.task_id, row.address, row.exposed_port, row.serving});
  }
  add_host_tasks(tables, endpoints);
  return endpoints;
}

std::string upstream_container_key(const HttpRoute& route, const std::string& host) {
  return host + (is_http_route_label(route.label) ? "@panal" : "@traefik");
}

namespace {

class TargetFinder {
 public:
  TargetFinder(const RouteEndpoints& endpoints, const std::set<std::string>& networks,
               const std::set<ProxyServer>& in_use, const UpstreamAddresses& addresses)
      : endpoints_(endpoints), addresses_(addresses), connected_(networks) {
    for (const std::string& id : endpoints.up_to_date_networks)
      if (networks.contains(id)) usable_.insert(id);
    for (const ProxyServer& server : in_use) in_use_.emplace(server.task_id, server.target.address);
  }

  // Chooses the route's servers: the serving endpoints on its own network if the proxy is on it, and those on
  // the networks that the route used before.
  void add_route(const HttpRoute& route) {
    // This creates the route's entry even if it stays empty. add_server() adds to the same set.
    const std::set<ProxyServer>& servers = targets_.servers[route.id];
    if (route.error.empty() && !route.is_suspended)
      for (const RouteUpstream& upstream : route.upstreams)
        for (const std::string& address : addresses_of(route, upstream.host))
          targets_.servers[route.id].insert({kUpstreamServerId, {address, upstream.port}, route.protocol});
    const auto source = endpoints_.by_source.find(route.source_id);
    if (!route.error.empty() || route.network_id.empty() || source == endpoints_.by_source.end()) return;
    if (route.network_id == kHostRouteNetwork) return add_host_servers(route, source->second);

    std::vector<const RouteEndpoint*> candidates;
    if (const auto own = source->second.find(route.network_id);
        own != source->second.end() && connected_.contains(route.network_id))
      for (const RouteEndpoint& endpoint : own->second) candidates.push_back(&endpoint);
    const std::vector<const RouteEndpoint*> previous = on_previous_networks(route, source->second);
    candidates.insert(candidates.end(), previous.begin(), previous.end());

    // A task on several networks becomes one server, preferably on the route's own network.
    std::set<std::string_view> tasks;
    for (const RouteEndpoint* endpoint : candidates)
      if (endpoint->is_serving && tasks.insert(endpoint->task_id).second) add_server(route, *endpoint);
    if (!servers.empty() || usable_.contains(route.network_id)) return;

    // The route has no server, and its own network is not usable yet. The replacement of a draining task may
    // already serve there, so the servers in use on the previous networks stay, although they are draining.
    for (const RouteEndpoint* endpoint : previous)
      if (is_in_use(*endpoint)) add_server(route, *endpoint);
    targets_.keeps_removed_task |= !servers.empty();
  }

  RouteTargets finish() && { return std::move(targets_); }

 private:
  std::vector<std::string> addresses_of(const HttpRoute& route, const std::string& host) {
    if (is_upstream_address(host)) return {host};
    auto found = addresses_.find(upstream_container_key(route, host));
    if (found == addresses_.end())
      found = addresses_.find(host);
    else if (found->second && found->second->front() == kHostGatewayName)
      found = addresses_.find(kHostGatewayName);
    if (found != addresses_.end() && found->second) return *found->second;
    targets_.errors[route.id] = found == addresses_.end() ? "the name " + host + " is not resolved yet"
                                                          : found->second.error().message;
    return {};
  }

  void add_host_servers(const HttpRoute& route, const RouteEndpoints::ByNetwork& by_network) {
    const auto tasks = by_network.find(kHostRouteNetwork);
    if (tasks == by_network.end()) return;
    if (std::ranges::all_of(tasks->second, [](const RouteEndpoint& task) { return task.address.empty(); }))
      targets_.errors[route.id] =
          "the proxy reaches the host network of another node only over IPv4 and without WireGuard: "
          "name the node's address with server=, or make the service global";
    for (const RouteEndpoint& task : tasks->second)
      if (!task.address.empty())
        for (const std::string& address : addresses_of(route, task.address))
          add_server(route, {task.task_id, address, task.exposed_port});
  }

  bool is_in_use(const RouteEndpoint& endpoint) const {
    return in_use_.contains({endpoint.task_id, endpoint.address});
  }

  // Returns the source's endpoints on the networks from which the route has moved away. Only a network that
  // already carries the source's requests counts, because the route's own network may be the only encrypted
  // one.
  std::vector<const RouteEndpoint*> on_previous_networks(const HttpRoute& route,
                                                         const RouteEndpoints::ByNetwork& by_network) const {
    std::vector<const RouteEndpoint*> found;
    for (const auto& [network_id, endpoints] : by_network)
      if (network_id != route.network_id && usable_.contains(network_id) &&
          std::ranges::any_of(endpoints, [this](const RouteEndpoint& e) { return is_in_use(e); }))
        for (const RouteEndpoint& endpoint : endpoints) found.push_back(&endpoint);
    return found;
  }

  void add_server(const HttpRoute& route, const RouteEndpoint& endpoint) {
    if (const uint16_t port = route.port != 0 ? route.port : endpoint.exposed_port; port != 0)
      targets_.servers[route.id].insert({endpoint.task_id, {endpoint.address, port}, route.protocol});
    else
      targets_.routes_without_port.insert(route.id);
  }

  const RouteEndpoints& endpoints_;
  const UpstreamAddresses& addresses_;
  const std::set<std::string>& connected_;
  std::set<std::string_view> usable_;  // The connected networks whose endpoints are up to date.
  std::set<std::pair<std::string_view, std::string_view>> in_use_;  // Task IDs with addresses.
  RouteTargets targets_;
};

}  // namespace

RouteTargets find_route_targets(std::span<const HttpRoute> routes, const RouteEndpoints& endpoints,
                                const std::set<std::string>& networks, const std::set<ProxyServer>& in_use,
                                const UpstreamAddresses& addresses) {
  TargetFinder finder(endpoints, networks, in_use, addresses);
  for (const HttpRoute& route : routes) finder.add_route(route);
  RouteTargets targets = std::move(finder).finish();
  for (const HttpRoute& route : routes)
    if (!route.balanced_by.empty())
      targets.servers[route.balanced_by].merge(std::set(targets.servers[route.id]));
  return targets;
}

std::set<std::string> occupied_networks(const RouteEndpoints& endpoints) {
  const std::set<std::string_view> up_to_date(endpoints.up_to_date_networks.begin(),
                                              endpoints.up_to_date_networks.end());
  std::set<std::string> occupied;
  for (const auto& [source_id, by_network] : endpoints.by_source)
    for (const auto& [network_id, unused] : by_network)
      if (up_to_date.contains(network_id)) occupied.insert(network_id);
  return occupied;
}

}  // namespace panal
