#include "agent/http_ingress/route_endpoints.h"

#include <doctest/doctest.h>

#include "swarm/assignments.h"
#include "swarm/http_ingress/table.h"
#include "swarm/http_ingress/upstreams.h"

namespace panal {
namespace {

// A proxy on the network "front", with a route to the service "shop".
struct RoutedShop {
  NetworkTable& table(const std::string& network) {
    for (NetworkTable& table : assignments.networks)
      if (table.network.meta.id == network) return table;
    assignments.networks.emplace_back().network.meta.id = network;
    return assignments.networks.back();
  }
  EndpointRow& add_task(const std::string& network, const ProxyServer& server,
                        const std::string& node = "node1") {
    EndpointRow& row = table(network).rows.emplace_back();
    row.task_id = server.task_id;
    row.service_id = "shop";
    row.node_id = node;
    row.address = server.target.address;
    row.serving = true;
    row.exposed_port = server.target.port;
    return row;
  }
  RouteEndpoints endpoints() const {
    return collect_task_endpoints({assignments, unreachable_nodes, outdated_networks},
                                  std::vector<RouteSource>{{.id = "shop"}});
  }
  // Returns the servers of the route, which the proxy then uses.
  std::set<ProxyServer> update() {
    targets = find_route_targets(std::span(&route, 1), endpoints(), networks, in_use);
    in_use = targets.servers.at("route");
    return in_use;
  }

  Assignments assignments;
  std::set<std::string> unreachable_nodes, outdated_networks;
  HttpRoute route{.id = "route", .source_id = "shop", .network_id = "front"};
  std::set<std::string> networks = {"front"};
  std::set<ProxyServer> in_use;
  RouteTargets targets;
};

}  // namespace

TEST_CASE("route endpoints: a route gets the serving tasks on reachable nodes") {
  RoutedShop shop;
  const ProxyServer first{"a", {"10.0.1.1", 3000}};
  const ProxyServer second{"b", {"10.0.1.2", 3000}};
  shop.add_task("front", first);
  shop.add_task("front", second, "node2");
  shop.add_task("front", {"draining", {"10.0.1.3", 3000}}).serving = false;
  shop.add_task("front", {"other", {"10.0.1.4", 3000}}).service_id = "db";
  CHECK(shop.update() == std::set{first, second});

  SUBCASE("nodes become unreachable") {
    shop.unreachable_nodes = {"node2"};
    CHECK(shop.update() == std::set{first});
    shop.unreachable_nodes = {"node1", "node2"};
    CHECK(shop.update() == std::set{first, second});
  }
  SUBCASE("a task does not expose exactly one port") {
    shop.table("front").rows[0].exposed_port = 0;
    CHECK(shop.update() == std::set{second});
    CHECK(shop.targets.routes_without_port.contains("route"));
    shop.route.port = 3000;
    CHECK(shop.update() == std::set{first, second});
    CHECK(shop.targets.routes_without_port.empty());
  }
  SUBCASE("the proxy has not joined the network") {
    shop.networks.clear();
    CHECK(shop.update().empty());
  }
  SUBCASE("the route has an error") {
    shop.route.error = "unknown middleware";
    CHECK(shop.update().empty());
  }
}

TEST_CASE("route endpoints: a route that moves to another network is served throughout") {
  RoutedShop shop;
  const ProxyServer old_task{"old", {"10.0.1.1", 3000}};
  const ProxyServer new_task{"new", {"10.0.2.1", 3000}};
  shop.add_task("front", old_task);
  shop.update();
  shop.route.network_id = "back";
  CHECK(shop.update() == std::set{old_task});
  CHECK(occupied_networks(shop.endpoints()) == std::set<std::string>{"front"});

  SUBCASE("the task is on both networks") {
    const ProxyServer moved{"old", {"10.0.2.2", 3000}};
    shop.add_task("back", moved);
    CHECK(shop.update() == std::set{old_task});
    shop.networks.insert("back");
    CHECK(shop.update() == std::set{moved});
  }
  SUBCASE("an update replaces the task") {
    shop.networks.insert("back");
    shop.add_task("back", new_task);
    CHECK(shop.update() == std::set{old_task, new_task});
    shop.table("front").rows[0].serving = false;
    CHECK(shop.update() == std::set{new_task});
  }
  SUBCASE("the task drains before the proxy knows the new network") {
    shop.table("front").rows[0].serving = false;
    shop.networks.insert("back");
    CHECK(shop.update() == std::set{old_task});
    CHECK(shop.targets.keeps_removed_task);
    shop.add_task("back", new_task);
    CHECK(shop.update() == std::set{new_task});
    CHECK(!shop.targets.keeps_removed_task);
  }
  SUBCASE("the previous network was removed while the node was away") {
    shop.outdated_networks = {"front"};
    CHECK(shop.update().empty());
    CHECK(occupied_networks(shop.endpoints()).empty());
  }
  SUBCASE("the service has never been served on the other network") {
    shop.in_use.clear();
    CHECK(shop.update().empty());
  }
}

TEST_CASE("route targets: requests for the host network of another node never bypass WireGuard") {
  HttpIngressTable table;
  table.host_tasks = {{"task", "service", "node", "192.0.2.2", 3000}};
  Assignments assignments;
  assignments.http = std::make_shared<const HttpIngressTable>(table);
  const auto destination = [&assignments] {
    const HttpRoute route{.id = "route", .source_id = "service", .network_id = kHostRouteNetwork};
    RouteTargets targets =
        find_route_targets(std::span(&route, 1), collect_task_endpoints({assignments, {}, {}}, {}), {}, {},
                           {{kHostGatewayName, std::vector<std::string>{"172.17.0.1"}}});
    return targets.servers["route"].empty() ? targets.errors["route"]
                                            : targets.servers["route"].begin()->target.address;
  };
  CHECK(destination() == "192.0.2.2");
  assignments.transport.phase = TransportPhase::kEnteringTunnel;
  CHECK(destination().contains("WireGuard"));
  assignments.tasks.emplace_back().meta.id = "task";
  CHECK(destination() == "172.17.0.1");
}

}  // namespace panal
