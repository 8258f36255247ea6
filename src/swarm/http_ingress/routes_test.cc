#include "swarm/http_ingress/routes.h"

#include <doctest/doctest.h>

#include "swarm/http_ingress/route_maps.h"
#include "swarm/http_ingress/route_regex.h"

namespace panal {
namespace {

using RouteLabels = std::map<std::string, std::string>;

constexpr const char* kBcryptEntry = "ana:$2y$05$OluLrVfVMYC2MOXDpWm2BeVQoBBQWm6XpHkcUzfCSIyf4Ww5y0YtG";

IngressSettings with_traefik() { return {.traefik_labels = true}; }

RouteSource labeled(const std::string& name, RouteLabels labels, uint64_t rank = 1) {
  return {name,
          name,
          rank,
          std::move(labels),
          {{"n1", "front"}, {"n2", "shop_back"}},
          {{"admins", kBcryptEntry}, {"old", "ana:plain"}}};
}

RouteSource routed(const std::string& name, const std::string& label, uint64_t rank = 1) {
  return labeled(name, {{"panal.ingress", label}}, rank);
}

// The keys follow "traefik.http.".
RouteSource traefik(const std::string& name, const RouteLabels& labels, uint64_t rank = 1) {
  RouteLabels all = {{"traefik.enable", "true"}};
  for (const auto& [key, value] : labels) all["traefik.http." + key] = value;
  return labeled(name, std::move(all), rank);
}

HttpRoute only_route(const RouteSource& source, const IngressSettings& settings = with_traefik()) {
  const auto routes = resolve_routes(std::array{source}, settings);
  REQUIRE(routes.size() == 1);
  return routes.front();
}

std::string rejection(const RouteSource& source, const std::vector<RouteSource>& others = {}) {
  const auto checked = check_routes(source, others, with_traefik());
  return checked ? "" : checked.error().message;
}

// Looks a request up as the proxy does. Returns "308", "404", "503", or the name of the source and its label.
std::string served_by(const std::vector<RouteSource>& sources, const std::string& site,
                      const std::string& path) {
  const auto routes = resolve_routes(sources, with_traefik());
  const RouteMaps maps = build_route_maps(routes);
  if (!maps.sites.contains(site)) return "404";
  std::string id = maps.sites.at(site);
  for (const auto& [key, value] : maps.paths)  // A longer prefix sorts later.
    if ((site + path + "?").starts_with(key)) id = value.substr(0, value.find(':'));
  if (id == kHttpsRedirectBackend) return "308";
  const auto route = std::ranges::find(routes, id, &HttpRoute::id);
  if (route == routes.end()) return "404";
  return route->error.empty() ? route->source_name + " " + route->label.substr(route->label.rfind('.') + 1)
                              : "503";
}

}  // namespace

TEST_CASE("http routes: a label with every field") {
  const HttpRoute route = only_route(
      routed("shop",
             "Shop.Example.org./api/,\n *.example.org/v1 port=3000 network=back protocol=h2c tls=secret:site "
             "strip=yes allow=10.1.2.3/8,::1 auth=admins"));
  CHECK(route.error == "");
  CHECK(describe_route(route) == "shop.example.org/api, *.example.org/v1");
  CHECK(route.port == 3000);
  CHECK(route.network_id == "n2");
  CHECK(route.protocol == RouteProtocol::kH2c);
  CHECK(route.tls_secret == "site");
  CHECK(route.plain_http == PlainHttp::kRedirect);
  REQUIRE(route.middlewares.size() == 3);
  CHECK(std::get<middleware::AllowList>(route.middlewares[0]).subnets ==
        std::vector<std::string>{"10.0.0.0/8", "::1/128"});
  CHECK(std::get<middleware::BasicAuth>(route.middlewares[1]).users.contains("ana"));
}

TEST_CASE("http routes: the default certificate is internal until ACME is set up") {
  const HttpRoute before = only_route(routed("shop", "shop.org"));
  CHECK(before.network_id == "n1");
  CHECK(before.tls == RouteTls::kInternal);
  CHECK(before.plain_http == PlainHttp::kServe);
  const IngressSettings acme{.acme = {.directory = "https://ca.test/dir"}};
  CHECK(only_route(routed("shop", "shop.org"), acme).tls == RouteTls::kAcme);
  CHECK(only_route(routed("shop", "shop.org"), acme).plain_http == PlainHttp::kRedirect);
  CHECK(only_route(routed("shop", "192.0.2.1"), acme).tls == RouteTls::kOff);
}

TEST_CASE("http routes: a label without tls= is redirected if its host has a trusted certificate") {
  const auto plain_http_of = [](const std::string& label) {
    const std::array sources = {routed("shop", "a.org tls=secret:site", 1), routed("admin", label, 2)};
    return resolve_routes(sources, {}).at(1).plain_http;
  };
  CHECK(plain_http_of("a.org/admin auth=admins") == PlainHttp::kRedirect);
  CHECK(plain_http_of("a.org/admin tls=off") == PlainHttp::kServe);
  CHECK(plain_http_of("b.org/admin") == PlainHttp::kServe);
}

TEST_CASE("http routes: an invalid label is rejected with the reason") {
  const std::pair<const char*, const char*> cases[] = {
      {"", "must start with a host"},
      {"port=80", "must start with a host"},
      {"https://a.org", "omit the scheme"},
      {"a.org,", "it is empty"},
      {"a..org", "not a DNS name"},
      {"*", "wildcard"},
      {"a.*.org", "wildcard"},
      {"a.org b.org", "separate hosts with commas"},
      {"a.org, port=80", "separate the fields with spaces"},
      {"a.org/x/../y", "dot segment"},
      {"a.org//x", "empty segment"},
      {"a.org/api/*", "omit the *"},
      {"a.org/%2e", "invalid path"},
      {"a.org prot=80", "did you mean port"},
      {"a.org port=0", "invalid port"},
      {"a.org port=65536", "invalid port"},
      {"a.org port=1 port=2", "twice"},
      {"a.org allow=", "needs a value"},
      {"a.org allow=10.0.0.0/33", "invalid address"},
      {"a.org allow=10.0.0.1,", "invalid address"},
      {"a.org tls=yes", "invalid tls"},
      {"a.org tls=secret:", "invalid tls"},
      {"192.0.2.1 tls=acme", "host name"},
      {"a.org,192.0.2.1", "a label of its own"},
      {"\"a.org port=80\"", "starts with a quote"},
      {"a.org network=other", "not attached"},
      {"a.org protocol=tcp", "invalid protocol"},
      {"a.org auth=nobody", "not found"},
      {"a.org auth=old", "htpasswd -B"},
      {"a.org forward-auth=sso:9091", "write a URL"},
      {"a.org auth-headers=Remote-User", "needs forward-auth"},
      {"a.org rate=10", "100/s"},
      {"a.org rate=0/s", "1 to 1000000"},
      {"a.org hsts=yes", "365d"},
      {"a.org cors=a.org", "origins such as"},
      {"a.org header.X=a%0Ab", "control character"},
      {"a.org header.Content-Length=1", "cannot be changed"},
      {"a.org headers.X=1", "unknown field"},
      {"a.org strip=yes", "needs a path"},
      {"a.org/x,b.org/x/y strip=yes", "separate label"},
      {"a.org redirect=A.org", "to itself"},
  };
  for (const auto& test : cases) {
    const std::string message = rejection(routed("shop", test.first));
    CHECK_MESSAGE(message.contains(test.second), std::string(test.first), ": ", message);
  }
}

TEST_CASE("http routes: a field that is written as a label of its own is rejected") {
  const RouteLabels fields = {{"allow", "10.0.0.0/8"},      {"api.auth", "admins"},
                              {"Auth", "admins"},           {"auth", "site.htpasswd"},
                              {"auth.secret", "site.pw"},   {"basicauth", "site.pw port=80"},
                              {"auht", "admins"},           {"alow", "10.0.0.0/8,::1"},
                              {"redirect", "www.shop.org"}, {"port", "80"}};
  for (const auto& field : fields) {
    const RouteSource source =
        labeled("shop", {{"panal.ingress", "a.org"}, {"panal.ingress." + field.first, field.second}});
    CHECK_MESSAGE(rejection(source).contains("in the same label"), field.first);
    CHECK_MESSAGE(served_by({source}, "http:a.org", "/") == "503", field.first);
  }
  CHECK(rejection(labeled("shop", {{"panal.ingress.authelia", "auth.example.org"},
                                   {"panal.ingress.redirect", "www.a.org redirect=a.org"},
                                   {"panal.ingress.lan", "nas port=80"},
                                   {"panal.ingress.ip", "192.0.2.1 port=80"}})) == "");
}

TEST_CASE("http routes: a misspelled key is rejected") {
  const RouteLabels routes = {{"panal.ingress", "a.org"}};
  for (const std::string key :
       {"panal.Ingress.admin", "PANAL.INGRESS", "panal.ingres.admin", "panal_ingress", "panal.ingress-admin",
        "panal.ingress ", " panal.ingress", "panal.ingress: a.org port"})
    CHECK_MESSAGE(!check_route_label_spelling(key, {}), key);
  for (const std::string key : {"panel.ingress.admin", "pannal.ingress.admin", "pnal.ingress"}) {
    CHECK_MESSAGE(!check_route_label_spelling(key, routes), key);
    CHECK_MESSAGE(check_route_label_spelling(key, {}).has_value(), key);
  }
  for (const std::string key : {"", " ", "panal.ingress.admin", "panal.gpus", "io.panal.ingress", "ingress"})
    CHECK_MESSAGE(check_route_label_spelling(key, routes).has_value(), key);
}

TEST_CASE("http routes: a host and path belong to one source") {
  const std::vector others = {routed("shop", "a.org,b.org/api tls=internal")};
  CHECK(rejection(routed("blog", "A.ORG./"), others).contains("a.org is already routed to shop"));
  CHECK(rejection(routed("blog", "b.org/api/ tls=off"), others).contains("already routed"));
  CHECK(rejection(traefik("blog", {{"routers.r.rule", "Host(`a.org`)"}}), others).contains("already routed"));
  CHECK(rejection(routed("blog", "a.org/blog tls=acme"), others).contains("another certificate"));
  CHECK(rejection(routed("blog", "a.org/blog,b.org,*.a.org"), others) == "");
  CHECK(rejection(routed("shop", "a.org"), others) == "");
  CHECK(rejection(labeled("x", {{"panal.ingress", "a.org"}, {"panal.ingress.b", "a.org"}}))
            .contains("already in"));

  const std::vector both = {routed("new", "a.org", 2),
                            traefik("old", {{"routers.r.rule", "Host(`a.org`)"}}, 1)};
  CHECK(served_by(both, "http:a.org", "/") == "old r");
  CHECK(served_by(both, "https:a.org", "/") == "503");
}

TEST_CASE("http routes: the most specific host wins, and then the longest path") {
  const std::vector sources = {routed("root", "a.org"), routed("api", "a.org/api,x.a.org/api"),
                               routed("v2", "a.org/api/v2"), routed("any", "*.a.org")};
  CHECK(served_by(sources, "https:a.org", "/apis") == "root ingress");
  CHECK(served_by(sources, "https:a.org", "/api") == "api ingress");
  CHECK(served_by(sources, "http:a.org", "/api/v2/x") == "v2 ingress");
  CHECK(served_by(sources, "https:x.a.org", "/api/") == "api ingress");
  CHECK(served_by(sources, "https:x.a.org", "/") == "any ingress");
  CHECK(served_by({sources[1]}, "https:a.org", "/") == "404");
}

TEST_CASE("http routes: a stored label that is not understood blocks what it may have protected") {
  RouteLabels labels = {{"panal.ingress", "a.org"}, {"panal.ingress.admin", "a.org/admin oidc=sso"}};
  CHECK(served_by({labeled("shop", labels)}, "http:a.org", "/admin/x") == "503");
  CHECK(served_by({labeled("shop", labels)}, "http:a.org", "/") == "shop ingress");
  labels["panal.ingress.admin"] = "a.org/{admin} auth=admins";
  CHECK(served_by({labeled("shop", labels)}, "http:a.org", "/") == "503");
}

TEST_CASE("traefik labels: they apply only if both the swarm and the service enable them") {
  RouteSource source = traefik("webapp", {{"routers.webapp.rule", "Host(`webapp.local`)"},
                                          {"services.webapp.loadBalancer.server.port", "80"}});
  const HttpRoute route = only_route(source);
  CHECK(route.error == "");
  CHECK(route.port == 80);
  CHECK(route.plain_http == PlainHttp::kServe);
  CHECK(resolve_routes(std::array{source}, {}).empty());
  source.labels["traefik.enable"] = "false";
  CHECK(resolve_routes(std::array{source}, with_traefik()).empty());
}

TEST_CASE("traefik labels: rules, priorities and entry points") {
  const std::vector sources = {traefik(
      "s", {{"routers.all.rule", "Host(`a.org`, `b.org`)"},
            {"routers.api.rule", "(Host(`a.org`) || Host(\"c.org\")) && (PathPrefix(`/api`) || Path(`/x`))"},
            {"routers.low.rule", "Host(`a.org`) && PathPrefix(`/low/and/long`)"},
            {"routers.low.priority", "1"},
            {"routers.tls.rule", "Host(`a.org`, `d.org`)"},
            {"routers.tls.tls.certresolver", "le"},
            {"routers.any.rule", "PathPrefix(`/`)"}})};
  CHECK(served_by(sources, "http:a.org", "/apis") == "s api");
  CHECK(served_by(sources, "http:a.org", "/x") == "s api");
  CHECK(served_by(sources, "http:a.org", "/x/") == "s all");
  CHECK(served_by(sources, "http:a.org", "/low/and/long") == "s all");
  CHECK(served_by(sources, "http:c.org", "/") == "s any");
  CHECK(served_by(sources, "http:*", "/") == "s any");
  CHECK(served_by(sources, "https:a.org", "/api") == "s tls");
  CHECK(served_by(sources, "https:b.org", "/") == "404");
  CHECK(tls_requests(resolve_routes(sources, with_traefik())).at("d.org").source == RouteTls::kAcme);
}

TEST_CASE("traefik labels: whatever is not understood returns 503 and warns") {
  const std::string admin = "Host(`a.org`) && PathPrefix(`/admin`)";
  const RouteLabels cases[] = {
      {{"routers.admin.middlewares", "m"}, {"middlewares.m.forwardauth.address", "http://sso"}},
      {{"routers.admin.middlewares", "m@file"}},
      {{"routers.admin.middlewares", "m"}, {"middlewares.m.basicauth.users", "a:$apr1$x$y"}},
      {{"routers.admin.middlewares", "m"}, {"middlewares.m.basicauth.users", ""}},
      {{"routers.admin.middlewares", "m"}, {"middlewares.m.ipallowlist.sourcerange", ""}},
      {{"routers.admin.middlewares", "m"},
       {"middlewares.m.ipallowlist.sourcerange", "::1"},
       {"middlewares.m.ipallowlist.ipstrategy.excludedips", "::2"}},
      {{"routers.admin.middlewares", "m"},
       {"middlewares.m.addprefix.prefix", "/a"},
       {"middlewares.m.basicauth.users", kBcryptEntry}},
      {{"routers.admin.middlewares", "m"}, {"middlewares.m.headers.customrequestheaders.x", "a\nb"}},
      {{"routers.admin.middleware", "m"}},
      {{"router.admin.middlewares", "m"}},
      {{"routers.admin.middlewares", ""}, {"routers.admin.Middlewares", "m"}},
      {{"routers.admin.tls.options", "mtls@file"}},
      {{"routers.admin.entrypoints", "private"}},
      {{"routers.admin.service", "api@internal"}},
      {{"routers.admin.priority", "high"}},
      {{"routers.admin.rule", admin + " && Query(`a`, `b`)"}},
      {{"routers.admin.rule", admin + " && !Query(`a`, `b`)"}},
      {{"routers.admin.rule", "HostRegexp(`(a+)+`) && PathPrefix(`/admin`)"}},
      {{"routers.admin.rule", "Host(`a.org`) && PathPrefix(`/{page:(ab){2}}`)"}},
      {{"routers.admin.rule", "Host(`a.org`) && PathPrefix(`/admin`"}},
      {{"services.s.loadbalancer.server.scheme", "ftp"}},
  };
  for (RouteLabels labels : cases) {
    const std::string what = labels.rbegin()->first + "=" + labels.rbegin()->second;
    labels.insert({{"routers.admin.rule", admin}, {"routers.site.rule", "Host(`a.org`)"}});
    const std::vector sources = {traefik("s", labels), routed("other", "b.org")};
    CHECK_MESSAGE(served_by(sources, "http:a.org", "/admin") == "503", what);
    CHECK_MESSAGE(served_by(sources, "http:b.org", "/admin") == "other ingress", what);
    const auto warnings = check_routes(sources[0], {}, with_traefik());
    REQUIRE_MESSAGE(warnings.value_or(std::vector<std::string>{}).size() >= 1, what);
    CHECK(warnings->front().contains("returns 503"));
  }
}

TEST_CASE("traefik labels: a failed router protects its own tasks on the host of another service") {
  const std::vector sources = {
      traefik("front", {{"routers.site.rule", "Host(`a.org`)"}}, 1),
      traefik("back",
              {{"routers.api.rule", "Host(`a.org`) && PathPrefix(`/api`)"},
               {"routers.admin.rule", "Host(`a.org`) && PathRegexp(`^/api/(admin|internal)+`)"}},
              2)};
  CHECK(served_by(sources, "http:a.org", "/api/admin") == "503");
  CHECK(served_by(sources, "http:a.org", "/") == "front site");
}

TEST_CASE("traefik labels: a failed router that may guard the routers of other services blocks them") {
  const RouteSource front = traefik("front", {{"routers.site.rule", "Host(`a.org`)"}}, 1);
  const auto with_router = [&front](const std::string& rule, RouteLabels labels) {
    labels["routers.guard.rule"] = rule;
    return std::vector{front, traefik("guard", labels, 2)};
  };
  const RouteLabels sso = {{"routers.guard.middlewares", "m"}, {"middlewares.m.plugin.sso", "true"}};
  for (const std::string rule : {"PathPrefix(`/admin`)", "HostRegexp(`.+`) && PathPrefix(`/admin`)",
                                 "PathRegexp(`^(/admin)+`)", "Host(`a.org`) && PathRegexp(`^(/admin)+`)"}) {
    CHECK_MESSAGE(served_by(with_router(rule, sso), "http:a.org", "/admin") == "503", rule);
    CHECK_MESSAGE(rejection(with_router(rule, sso).back(), {front}) == "", rule);
  }
  CHECK(served_by(with_router("PathPrefix(`/admin`)", sso), "http:a.org", "/") == "front site");
  for (const std::string& rule :
       {std::string(1000, '!') + "Host(`a.org`)", "Host(" + std::string(1 << 18, ' ') + "`a.org`)",
        std::string("HostRegexp(`(a+)+`) && Path(`/`)")})
    CHECK(served_by(with_router(rule, sso), "http:a.org", "/") == "503");
  const RouteLabels noop = {{"routers.guard.service", "noop@internal"}};
  CHECK(served_by(with_router("Path(`/admin`) && !Query(`a`)", noop), "http:a.org", "/admin") == "503");

  // In Traefik, none of these keeps a request from the other router.
  for (const std::string rule : {"HostRegexp(`(.+[.])+b[.]org`)", "Host(`b.org`) && PathPrefix(`/admin`"})
    CHECK_MESSAGE(served_by(with_router(rule, sso), "http:a.org", "/admin") == "front site", rule);
  const RouteLabels dashboard = {{"routers.guard.entrypoints", "traefik"}};
  CHECK(served_by(with_router("PathPrefix(`/admin`)", dashboard), "http:a.org", "/admin") == "front site");
  RouteLabels with_priority = sso;
  with_priority["routers.guard.priority"] = "1";
  CHECK(served_by(with_router("PathPrefix(`/admin`)", with_priority), "http:a.org", "/admin") ==
        "front site");
  with_priority["routers.guard.priority"] = "100";
  CHECK(served_by(with_router("HostRegexp(`.+`)", with_priority), "http:a.org", "/") == "503");
}

TEST_CASE("traefik labels: a failed router does not take the host of a newer service") {
  const RouteSource newer = routed("new", "a.org", 2);
  const RouteSource estimate = traefik("old", {{"routers.r.rule", "Host(`a.org`) && Query(`a`)"}}, 1);
  CHECK(served_by({estimate, newer}, "http:a.org", "/") == "new ingress");
  const RouteSource exact =
      traefik("old", {{"routers.r.rule", "Host(`a.org`)"}, {"routers.r.middlewares", "m@file"}}, 1);
  CHECK(rejection(exact, {newer}).contains("already routed to new"));
}

TEST_CASE("traefik labels: a rule without a host does not pass a protected path on to a label") {
  const std::vector sources = {
      routed("shop", "a.org"),
      traefik("any", {{"routers.r.rule", "PathPrefix(`/`)"}, {"routers.r.priority", "100"}}),
      traefik("admin", {{"routers.r.rule", "Host(`a.org`) && PathPrefix(`/admin`)"},
                        {"routers.r.middlewares", "m"},
                        {"middlewares.m.basicauth.users", kBcryptEntry}})};
  CHECK(served_by(sources, "http:a.org", "/admin") == "admin r");
}

TEST_CASE("traefik labels: a service of a Traefik instance that may be private returns 503") {
  for (const std::string key : {"traefik.constraint-label", "traefik.tags"}) {
    RouteSource source = traefik("s", {{"routers.r.rule", "Host(`a.org`)"}});
    for (const char* value : {"internal", "traefik-private", ""}) {
      source.labels[key] = value;
      CHECK(only_route(source).error.contains("private Traefik instance"));
    }
    source.labels[key] = "traefik-public";
    CHECK(only_route(source).error == "");
  }
}

TEST_CASE("traefik labels: an address gets no certificate") {
  const HttpRoute route = only_route(traefik(
      "s", {{"routers.r.rule", "Host(`a.org`) || Host(`192.0.2.1`)"}, {"routers.r.tls.certresolver", "le"}}));
  const auto requests = tls_requests(std::array{route});
  CHECK((requests.size() == 1 && requests.contains("a.org")));
}

TEST_CASE("traefik labels: a protected router without entry points also applies to HTTPS") {
  RouteLabels labels = {{"routers.site.rule", "Host(`a.org`)"},
                        {"routers.site.tls", ""},
                        {"routers.admin.rule", "Host(`a.org`) && PathPrefix(`/admin`)"},
                        {"routers.admin.middlewares", "m"},
                        {"middlewares.m.basicauth.users", kBcryptEntry}};
  CHECK(served_by({traefik("s", labels)}, "https:a.org", "/") == "s site");
  CHECK(served_by({traefik("s", labels)}, "https:a.org", "/admin") == "s admin");
  labels["routers.admin.middlewares"] = "sso@file";
  CHECK(served_by({traefik("s", labels)}, "https:a.org", "/admin") == "503");
}

namespace {

// Returns the labels of a router, and of the middlewares that it may use.
RouteLabels router_labels(const std::string& name, const std::string& rule, const RouteLabels& options) {
  RouteLabels labels = {{"routers." + name + ".rule", rule},
                        {"middlewares.password.basicauth.users", kBcryptEntry},
                        {"middlewares.lan.ipallowlist.sourcerange", "10.0.0.0/8"},
                        {"middlewares.sso.plugin.sso", "true"},
                        {"middlewares.gzip.compress", "true"},
                        {"middlewares.https.redirectscheme.scheme", "https"}};
  for (const auto& [key, value] : options) labels["routers." + name + "." + key] = value;
  return labels;
}

RouteSource with_routers(const std::string& name, RouteLabels first, RouteLabels second, uint64_t rank = 1) {
  first.merge(second);
  return traefik(name, first, rank);
}

RouteLabels on_web(const std::string& rule, const std::string& middlewares = "") {
  return router_labels("web", rule,
                       {{"entrypoints", "web"}, {"priority", "500"}, {"middlewares", middlewares}});
}

RouteLabels on_websecure(const std::string& rule, const std::string& middlewares) {
  return router_labels("tls", rule, {{"entrypoints", "websecure"}, {"middlewares", middlewares}});
}

}  // namespace

TEST_CASE("traefik labels: a router for HTTP does not open what HTTPS protects") {
  const std::string host = "Host(`x.a.org`)", admin = host + " && PathPrefix(`/admin`)";
  const RouteLabels guards[] = {
      on_websecure(host, "password"),
      on_websecure(host, "gzip,lan"),
      on_websecure(host, "sso"),
      on_websecure(host, "chain@file"),
      on_websecure(admin, "password"),
      on_websecure(host + " && Path(`/admin`)", "password"),
      on_websecure(host + " && PathRegexp(`^(/admin)+`)", "password"),
      on_websecure("Host(`*.a.org`)", "password"),
      router_labels("tls", host, {{"tls", "true"}, {"priority", "1"}, {"middlewares", "password"}}),
      router_labels("tls", host, {{"entrypoints", "web,websecure"}, {"middlewares", "password"}}),
      router_labels("tls", admin, {{"entrypoints", "websecure"}, {"service", "noop@internal"}})};
  const RouteLabels openings[] = {on_web(host), on_web(admin, "gzip"), on_web("PathPrefix(`/`)"),
                                  on_web("Host(`*.a.org`)"),
                                  router_labels("web", admin, {{"priority", "500"}})};
  for (const RouteLabels& guard : guards)
    for (const RouteLabels& open : openings) {
      const std::string& rule = guard.at("routers.tls.rule");
      const bool are_wildcards = rule.contains('*') && !open.at("routers.web.rule").contains(host);
      const std::string site = are_wildcards ? "http:*.a.org" : "http:x.a.org";
      const std::string what = rule + " and " + open.at("routers.web.rule");
      CHECK_MESSAGE(served_by({with_routers("s", guard, open)}, site, "/admin") == "308", what);
      CHECK_MESSAGE(served_by({traefik("s", open, 1), traefik("t", guard, 2)}, site, "/admin") == "308",
                    what);
    }

  const RouteSource web = traefik("s", on_web(host), 1);
  CHECK(served_by({web, routed("t", "x.a.org tls=acme auth=admins", 2)}, "http:x.a.org", "/") == "308");
  // An older service has taken the host's HTTPS, which must not leave the newer one open.
  const std::vector conflict = {traefik("old", on_websecure(host, ""), 1),
                                with_routers("s", on_web(host), on_websecure(host, "password"), 2)};
  CHECK(served_by(conflict, "http:x.a.org", "/") == "308");
  for (const char* step : {"password", "sso"}) {
    const RouteLabels loser =
        router_labels("both", host, {{"entrypoints", "web,websecure"}, {"middlewares", step}});
    const RouteLabels older = router_labels("web", host, {{"entrypoints", "web"}});
    CHECK(served_by({traefik("s", older, 1), traefik("t", loser, 2)}, "http:x.a.org", "/") == "308");
  }
  // A router without entry points may have no certificate, so it takes the request itself.
  const RouteLabels everywhere = router_labels("all", host, {{"middlewares", "password"}});
  CHECK(served_by({with_routers("s", on_web(host), everywhere)}, "http:x.a.org", "/") == "s all");
}

TEST_CASE("traefik labels: a router for HTTP does not open a protected path under another of its hosts") {
  const std::string both = "Host(`a.org`) || Host(`www.a.org`)";
  const RouteLabels guard = on_websecure("Host(`a.org`) && PathPrefix(`/admin`)", "password");
  const RouteLabels low_priority = router_labels("web", both, {{"entrypoints", "web"}, {"priority", "1"}});
  for (const RouteLabels& web : {on_web(both), low_priority}) {
    CHECK(served_by({with_routers("s", web, guard)}, "http:www.a.org", "/admin/x") == "308");
    CHECK(served_by({with_routers("s", web, guard)}, "http:www.a.org", "/") == "s web");
  }
  CHECK(served_by({with_routers("s", on_web("PathPrefix(`/`)"), guard)}, "http:*", "/admin") == "308");
  CHECK(served_by({with_routers("s", on_web("Host(`a.lan`)"), guard)}, "http:a.lan", "/admin") == "s web");

  RouteLabels with_open_alias = router_labels("www", "Host(`www.a.org`)", {{"entrypoints", "websecure"}});
  with_open_alias.merge(on_web(both));
  CHECK(served_by({with_routers("s", with_open_alias, guard)}, "http:www.a.org", "/admin") == "s web");
}

TEST_CASE("traefik labels: a router for HTTP keeps the requests that it does not expose") {
  const std::string host = "Host(`a.org`)", admin = host + " && PathPrefix(`/admin`)";
  const auto winner = [](const RouteLabels& a, const RouteLabels& b, const std::string& path = "/") {
    return served_by({with_routers("s", a, b)}, "http:a.org", path);
  };
  CHECK(winner(on_web(host), on_websecure(host, "gzip")) == "s web");
  CHECK(winner(on_web(host), on_websecure(admin, "password")) == "s web");
  CHECK(winner(on_web(host, "https"), on_websecure(host, "password")) == "s web");
  CHECK(winner(on_web(host, "lan,password"), on_websecure(host, "password")) == "s web");
  CHECK(winner(on_web(host, "lan"), on_websecure(host, "lan,password")) == "308");
  CHECK(winner(on_web(host, "sso"), on_websecure(host, "password")) == "503");

  const std::string health = host + " && Path(`/health`)";
  CHECK(winner(router_labels("open", health, {{"entrypoints", "web,websecure"}}),
               on_websecure(host, "password"), "/health") == "s open");
  CHECK(winner(router_labels("open", health, {}), router_labels("all", host, {{"middlewares", "password"}}),
               "/health") == "s open");

  const RouteLabels any_host = on_websecure("PathPrefix(`/`)", "password");
  CHECK(winner(on_web(host), any_host) == "308");
  CHECK(served_by({traefik("s", on_web(host), 1), traefik("errors", any_host, 2)}, "http:a.org", "/") ==
        "s web");
}

TEST_CASE("traefik labels: a path that HTTPS protects is a protected zone over HTTP, too") {
  const std::string host = "Host(`a.org`)", admin = host + " && PathPrefix(`/admin`)";
  RouteLabels redirecting = on_web(host);
  redirecting.merge(
      router_labels("up", admin, {{"entrypoints", "web"}, {"priority", "600"}, {"middlewares", "https"}}));
  for (const RouteLabels& web : {on_web(host), redirecting}) {
    const std::array sources = {with_routers("s", web, on_websecure(admin, "password"))};
    const RouteMaps maps = build_route_maps(resolve_routes(sources, with_traefik()));
    CHECK(maps.zones.at("http:a.org/") == "0");
    CHECK(maps.zones.at("http:a.org/admin") != "0");
  }
}

TEST_CASE("http routes: on a site with a protected path, the paths without a route have a zone") {
  const std::array sources = {routed("guarded", "a.org/admin port=80 network=front auth=admins"),
                              routed("open", "b.org/admin port=80 network=front")};
  const RouteMaps maps = build_route_maps(resolve_routes(sources, with_traefik()));
  CHECK(maps.paths.at("https:a.org/") == "unrouted:0");
  CHECK(maps.zones.at("https:a.org/admin/") != "0");
  CHECK(maps.paths.contains("https:b.org/admin/"));
  CHECK_FALSE(maps.paths.contains("https:b.org/"));
}

TEST_CASE("traefik labels: a write warns about a removed middleware, and about labels without a router") {
  RouteLabels labels = {{"routers.r.rule", "Host(`a.org`)"}, {"routers.r.middlewares", "m"}};
  const RouteSource updated = traefik("s", labels);
  labels["middlewares.m.compress"] = "true";
  const std::array stored = {traefik("s", labels)};
  CHECK(check_routes(updated, stored, with_traefik()).value().at(0).contains("no label defines it"));

  const RouteSource version1 =
      labeled("s", {{"traefik.enable", "true"}, {"traefik.frontend.rule", "Host:a.org"}});
  CHECK(check_routes(version1, {}, with_traefik()).value().at(0).contains("not supported"));
}

TEST_CASE("traefik labels: a router may use the middleware of another service") {
  const auto defining = [](const std::string& name, const std::string& range) {
    return traefik(name, {{"middlewares.lan.ipwhitelist.sourcerange", range}});
  };
  const RouteSource user =
      traefik("s", {{"routers.r.rule", "Host(`a.org`)"}, {"routers.r.middlewares", "LAN@docker"}});
  CHECK(served_by({user, defining("a", "10.0.0.0/8")}, "http:a.org", "/") == "s r");
  CHECK(served_by({user, defining("a", "10.0.0.0/8"), defining("b", "0.0.0.0/0")}, "http:a.org", "/") ==
        "503");
  CHECK(served_by({user}, "http:a.org", "/") == "503");
}

TEST_CASE("traefik labels: redirectregex accepts only expressions without exponential backtracking") {
  const auto rewrite = translate_rewrite(R"(^https?://(?:www\.)?([a-z0-9.-]+)/(.*))", "https://${1}/$2");
  REQUIRE(rewrite);
  CHECK(rewrite->replacement == R"(\1https://\2/\3\4)");
  for (const char* regex : {"(a+)+", "(a|aa)*", "(?i)a", "(ab){9}", "a{999}", "a{3,2}", "a{,2}", "a{02}",
                            "a{2}+", "(a", "a)", "*a", "[z-a]", "[a", "\\", "\\1", "a++", "(*UTF)"})
    CHECK_MESSAGE(!translate_rewrite(regex, "x"), std::string(regex));
  for (const char* regex : {"a{9}", "[a-z]{2,}", R"(\d{0,61})", "[a-z0-9-_]+", "{name:[a-z]+}"})
    CHECK_MESSAGE(translate_rewrite(regex, "x"), std::string(regex));
  CHECK(!check_route_regex(R"(([a-z]+\.)*org)"));
  CHECK(check_host_regex(R"(^https://([a-z0-9-]+\.)*org$)"));
  for (const char* regex : {R"(([a-z.]+\.)*)", R"(([a-z]+\.?)*)", R"((([a-z]+\.)+)*)", R"((a+|[a]+\.)*)"})
    CHECK_MESSAGE(!check_host_regex(regex), std::string(regex));
  for (const char* replacement : {"$2", "$1x", "${name}", "\\1", "a b", "$"})
    CHECK_MESSAGE(!translate_rewrite("(a)", replacement), std::string(replacement));
}

}  // namespace panal
