#include "swarm/http_ingress/reserved_host.h"

#include <doctest/doctest.h>

#include "swarm/http_ingress/routes.h"

namespace panal {

static RouteSource reserved_test_source() {
  const ObjectTable none;
  ObjectEdit edit(none);
  edit.put(ReservedHost{.host = "panal.example.org", .port = 7263});
  return reserved_host_source(edit.result()).value();
}

static RouteSource routed_test_source(const std::string& name, const std::string& hosts) {
  return {.id = name,
          .name = name,
          .rank = 1,
          .labels = {{"panal.ingress", hosts + " port=80"}},
          .networks = {{"n", "n"}}};
}

// A rollback, or a container on another node, can bring such a route without a review.
TEST_CASE("reserved host: no route gets its requests or a certificate that covers it") {
  const IngressSettings settings{.acme = {.directory = "https://ca.example.org"}};
  const std::vector<RouteSource> sources = {
      reserved_test_source(), routed_test_source("path", "panal.example.org/app"),
      routed_test_source("wild", "*.example.org"), routed_test_source("shop", "shop.example.org")};
  const std::vector<HttpRoute> routes = resolve_routes(sources, settings);
  std::set<std::string> served;
  for (const HttpRoute& route : routes) {
    if (route.error.empty()) served.insert(route.source_id);
    CHECK(route.error.empty() == !route.matches.empty());
  }
  CHECK(served == std::set<std::string>{kWebUiSource, "shop"});
  const auto requests = proxy_tls_requests(routes, settings);
  CHECK(requests.size() == 1);
  CHECK(requests.contains("shop.example.org"));

  CHECK(!check_routes(sources[1], std::span(sources).first(1), settings));
  CHECK(check_routes(sources[3], std::span(sources).first(1), settings));
}

TEST_CASE("reserved host: a router loses only a wildcard certificate that covers it") {
  HttpRoute route{.matches = {{.host = "shop.example.org"}}, .wildcard_certificates = {"*.example.org"}};
  CHECK(keep_off_reserved_host(route, "panal.admin.example.org").empty());
  CHECK(!keep_off_reserved_host(route, "panal.example.org").empty());
  CHECK(route.error.empty());
  CHECK(certificate_name(route, "shop.example.org") == "shop.example.org");
}

}  // namespace panal
