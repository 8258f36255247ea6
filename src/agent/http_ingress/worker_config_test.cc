#include "agent/http_ingress/worker_config.h"

#include <doctest/doctest.h>

namespace panal {
namespace {

HttpRoute route_for(const std::string& id, const std::string& host, const std::string& path = "/") {
  return {.id = id, .source_id = id, .matches = {{.host = host, .path = path}}, .serves_https = false};
}

// A worker that a reload has given the routes.
struct LoadedWorker {
  explicit LoadedWorker(std::vector<HttpRoute> initial) : routes(initial) {
    for (HttpRoute& spare : spare_routes(routes)) initial.push_back(std::move(spare));
    config = WorkerConfig(render_haproxy(initial, {}, {}, {}));
  }

  WorkerConfig desired() {
    config.assign_spares(routes);
    std::vector<HttpRoute> renamed = routes;
    for (HttpRoute& route : renamed) route.id = config.backend_of(route.id);
    return WorkerConfig(render_haproxy(renamed, {}, certificates, options));
  }

  // Makes the worker serve `routes`. Returns the changes as text, or "reload".
  std::string update() {
    const auto changes = config.plan_changes(desired());
    if (!changes) return "reload";
    std::string text;
    for (const MapChange& change : *changes) {
      text += change.key + (change.kind == MapChange::Kind::kDelete ? "" : "=" + change.value) + " ";
      config.record(change);
    }
    return text;
  }

  std::vector<HttpRoute> routes;
  std::vector<ServedCertificate> certificates;
  HaproxyOptions options;
  WorkerConfig config;
};

}  // namespace

TEST_CASE("worker config: new routes take spare backends until there are none") {
  LoadedWorker worker({route_for("shop", "shop.test")});
  CHECK(worker.update() == "");
  worker.routes.push_back(route_for("blog", "blog.test"));
  CHECK(worker.update() == "http:blog.test=spare-serve-0 ");
  worker.config = WorkerConfig::decode(worker.config.encode()).value_or(WorkerConfig{});
  CHECK(worker.update() == "");

  worker.routes.back() = route_for("wiki", "wiki.test");
  CHECK(worker.update() == "http:wiki.test=spare-serve-1 http:blog.test ");
  worker.routes.push_back(route_for("bank", "bank.test"));
  worker.routes.back().plain_http = PlainHttp::kRedirect;
  CHECK(worker.update() == "http:bank.test=spare-redirect-0 ");

  for (size_t number = 2; number < spare_routes({}).size() / 2; ++number) {
    worker.routes.push_back(route_for(std::to_string(number), std::to_string(number) + ".test"));
    CHECK(worker.update() != "reload");
  }
  worker.routes.push_back(route_for("last", "last.test"));
  CHECK(worker.update() == "reload");
}

TEST_CASE("worker config: a new route takes a spare backend that has its middlewares") {
  const auto protected_route = [](const std::string& name, const std::string& user) {
    HttpRoute route = route_for(name, name + ".test");
    route.middlewares = {middleware::AllowList{{"10.0.0.0/8"}},
                         middleware::BasicAuth{.users = {{user, "$6$x"}}}};
    return route;
  };
  LoadedWorker worker({protected_route("bank", "ann"), protected_route("mail", "bob")});

  // The new route comes first, and the first user of the other list goes.
  worker.routes = {protected_route("admin", "bob"), protected_route("mail", "bob")};
  CHECK(worker.update() != "reload");
  worker.routes.push_back(protected_route("vault", "ann"));
  CHECK(worker.update() != "reload");
  CHECK(worker.config.backend_of("admin") != worker.config.backend_of("vault"));

  worker.routes.push_back(protected_route("wiki", "eve"));
  CHECK(worker.update() == "reload");
}

TEST_CASE("worker config: only the most common middlewares get spare backends") {
  const auto allowlisted_route = [](size_t id, size_t subnet) {
    HttpRoute route = route_for(std::to_string(id), std::to_string(id) + ".test");
    route.middlewares = {middleware::AllowList{{"10.0." + std::to_string(subnet) + ".0/24"}}};
    return route;
  };
  std::vector<HttpRoute> routes;
  routes.reserve(202);
  for (size_t id = 0; id < 202; ++id) routes.push_back(allowlisted_route(id, std::min<size_t>(id, 200)));
  CHECK(spare_routes(routes).size() < routes.size());

  LoadedWorker worker(routes);
  worker.routes.push_back(allowlisted_route(202, 200));
  CHECK(worker.update() != "reload");
}

TEST_CASE("worker config: other rules need a reload") {
  LoadedWorker worker({route_for("shop", "shop.test")});
  worker.routes.push_back(route_for("blog", "blog.test"));
  worker.update();
  const middleware::AllowList allow{{"10.0.0.0/8"}};
  SUBCASE("a route gets a middleware") { worker.routes.front().middlewares = {allow}; }
  SUBCASE("a route with a spare backend gets a middleware") { worker.routes.back().middlewares = {allow}; }
  SUBCASE("a route with a spare backend fails") { worker.routes.back().error = "unknown middleware"; }
  SUBCASE("a new route has a middleware that no other route has") {
    worker.routes.push_back(route_for("bank", "bank.test"));
    worker.routes.back().middlewares = {allow};
  }
  SUBCASE("the first route with a path needs rules in the frontend") {
    worker.routes.push_back(route_for("api", "shop.test", "/api"));
  }
  SUBCASE("the first ACME challenge") {
    worker.certificates = {{.host = "blog.test", .acme_thumbprint = "print"}};
  }
  SUBCASE("a proxy is trusted") { worker.options.trusted_ranges = {"10.0.0.0/8"}; }
  CHECK(worker.update() == "reload");
}

TEST_CASE("worker config: no request reaches a third route while the maps change") {
  const std::vector<HttpRoute> others = {route_for("api", "api.test", "/v1"), route_for("any", "*.any.test")};
  LoadedWorker worker(others);
  worker.routes.push_back(route_for("all", "*.shop.test"));
  worker.routes.push_back(route_for("admin", "admin.shop.test"));
  CHECK(worker.update() == "http:admin.shop.test=spare-serve-1 http:*.shop.test=spare-serve-0 ");
  worker.routes = others;
  CHECK(worker.update() == "http:*.shop.test http:admin.shop.test ");

  worker.routes.push_back(route_for("docs", "docs.test", "/en"));
  CHECK(worker.update() ==
        "http:docs.test/en?=spare-serve-2 http:docs.test/en/=spare-serve-2 http:docs.test=@http:docs.test ");
  worker.routes = others;
  CHECK(worker.update() == "http:docs.test http:docs.test/en/ http:docs.test/en? ");
}

TEST_CASE("worker config: a daemon that does not know the worker reloads") {
  CHECK(!WorkerConfig().plan_changes(WorkerConfig(render_haproxy({}, {}, {}, {}))));
  CHECK(!WorkerConfig::decode(""));
}

}  // namespace panal
