#include "agent/http_ingress/route_endpoints.h"

#include <doctest/doctest.h>

#include "swarm/assignments.h"

namespace panal {

TEST_CASE("route endpoints: a route gets the serving tasks on reachable nodes") {
  Assignments assignments;
  std::set<std::string> unreachable;
  NetworkTable& table = assignments.networks.emplace_back();
  table.network.meta.id = "front";
  const auto add_task = [&](const std::string& id, const std::string& node) -> EndpointRow& {
    EndpointRow& row = table.rows.emplace_back();
    row.task_id = id;
    row.service_id = "shop";
    row.node_id = node;
    row.address = "10.0.1." + std::to_string(table.rows.size());
    row.serving = true;
    row.exposed_port = 3000;
    return row;
  };
  add_task("a", "node1");
  add_task("b", "node2");
  add_task("draining", "node1").serving = false;
  add_task("other", "node1").service_id = "db";

  const std::vector<RouteSource> sources = {{.id = "shop"}};
  std::vector<HttpRoute> routes = {{.id = "route", .source_id = "shop", .network_id = "front"}};
  std::set<std::string> networks = {"front"};
  const auto targets = [&] {
    return find_route_targets(routes, collect_task_endpoints(assignments, unreachable, sources), networks);
  };
  const ProxyServer first{"a", {"10.0.1.1", 3000}};
  const ProxyServer second{"b", {"10.0.1.2", 3000}};
  CHECK(targets().servers.at("route") == std::set{first, second});

  SUBCASE("nodes become unreachable") {
    unreachable = {"node2"};
    CHECK(targets().servers.at("route") == std::set{first});
    unreachable = {"node1", "node2"};
    CHECK(targets().servers.at("route") == std::set{first, second});
  }
  SUBCASE("a task does not expose exactly one port") {
    table.rows[0].exposed_port = 0;
    CHECK(targets().servers.at("route") == std::set{second});
    CHECK(targets().routes_without_port.contains("route"));
    routes[0].port = 3000;
    CHECK(targets().routes_without_port.empty());
  }
  SUBCASE("the proxy has not joined the network") {
    networks.clear();
    CHECK(targets().servers.at("route").empty());
  }
  SUBCASE("the route has an error") {
    routes[0].error = "unknown middleware";
    CHECK(targets().servers.at("route").empty());
  }
}

}  // namespace panal
