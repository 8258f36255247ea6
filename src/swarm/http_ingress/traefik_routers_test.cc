#include <doctest/doctest.h>

#include "base/text.h"
#include "model/traefik_templates.h"
#include "swarm/http_ingress/auth_services.h"
#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/proxy_ports.h"
#include "swarm/http_ingress/report.h"
#include "swarm/http_ingress/route_maps.h"
#include "swarm/http_ingress/route_rules.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/table.h"
#include "swarm/http_ingress/traefik_instance.h"
#include "swarm/http_ingress/traefik_rule.h"

namespace panal {
namespace {

// The keys follow "traefik.http.".
RouteSource service_with(const std::string& name, const TraefikOptions& options) {
  RouteSource source{
      .id = name, .name = name, .labels = {{"traefik.enable", "true"}}, .networks = {{"n1", "front"}}};
  for (const auto& [key, value] : options) source.labels["traefik.http." + key] = value;
  return source;
}

IngressSettings known_traefik(TraefikOptions options = {}) {
  options.insert({{"entrypoints.web.address", ":80"},
                  {"entrypoints.tls.address", ":443"},
                  {"entrypoints.tls.http.tls", "true"}});
  return {.traefik_labels = true, .traefik_options = std::move(options)};
}

HttpRoute first_route(TraefikOptions options, const IngressSettings& settings) {
  options.emplace("routers.r.rule", "Host(`a.org`)");
  return resolve_routes(std::array{service_with("s", options)}, settings).at(0);
}

}  // namespace

TEST_CASE("traefik options: a router on a private entry point is not served") {
  for (const char* address : {":8443", "127.0.0.1:443", "10.0.0.1:80", "unpublished:443", ":443/udp",
                              "ipv4:443", "[::0]:443", ":0443"}) {
    const IngressSettings settings = known_traefik({{"entrypoints.lan.address", address}});
    const HttpRoute route =
        first_route({{"routers.r.entrypoints", "lan"}, {"routers.r.tls", "true"}}, settings);
    CHECK_MESSAGE((route.matches.empty() && route.error.contains(address)), std::string(address));
  }
  // The customary name does not count.
  CHECK(first_route({{"routers.r.entrypoints", "websecure"}}, known_traefik()).matches.empty());
}

TEST_CASE("traefik options: the proxy has only the listed addresses of an entry point") {
  IngressSettings settings{
      .traefik_labels = true,
      .traefik_options = {{"entrypoints.web.address", "10.0.0.1:80"}, {"entrypoints.more.address", ":81"}}};
  const auto ports = [&settings](const char* entry_points, const ProxyPorts& published = {}) {
    const std::array sources = {
        service_with("s", {{"routers.r.rule", "Host(`a.org`)"}, {"routers.r.entrypoints", entry_points}})};
    std::string text;
    for (const ProxyPort& port : desired_proxy_ports(resolve_routes(sources, settings), settings, published))
      text += port.ip + ":" + std::to_string(port.port) + " ";
    return text;
  };
  // These are the options of an earlier release.
  CHECK(first_route({}, settings).matches.empty());
  CHECK(ports("web,more") == ":80 :443 ");

  settings.traefik_options.insert({{"listen:web", "10.0.0.1:80,[::1]:80"}, {"listen:more", ":81"}});
  CHECK(ports("web") == "10.0.0.1:80 ::1:80 ");
  CHECK(ports("more") == "10.0.0.1:80 ::1:80 :81 ");
  CHECK(ports("web", {ProxyPort{81}, ProxyPort{82}}) == ports("more"));
  CHECK(!check_listens_everywhere(settings, {}, "several nodes"));
  CHECK(check_listens_everywhere(settings, settings, "several nodes"));
  settings.traefik_labels = false;
  CHECK(ports("more", {ProxyPort{81}}) == ":80 :443 ");

  for (const char* address : {"127.0.0.1:443", "10.0.0.1:80", "unpublished:81", ":53/udp", ":65536"})
    CHECK(!entry_point_address(
        known_traefik({{"entrypoints.lan.address", address}, {"listen:lan", address}}).traefik_options,
        "lan"));
  CHECK(!entry_point_address({{"entrypoints.web.address", ":80"},
                              {"entrypoints.lan.address", "10.0.0.1:443"},
                              {"listen:lan", "10.0.0.1:443"}},
                             "lan"));
}

TEST_CASE("traefik options: a TCP router has its whole port, unless an option may restrict it") {
  const IngressSettings settings = known_traefik({{"entrypoints.ssh.address", ":22"}, {"listen:ssh", ":22"}});
  const auto working = [&settings](TraefikOptions options) {
    options.insert({{"routers.t.rule", "HostSNI(`*`)"}, {"routers.t.entrypoints", "ssh"}});
    std::array sources = {service_with("a", {{"routers.r.rule", "Host(`a.org`)"}}), service_with("b", {})};
    for (const auto& [key, value] : options) sources[1].labels["traefik.tcp." + key] = value;
    std::string labels;
    for (const HttpRoute& route : resolve_routes(sources, settings))
      if (route.error.empty() && (route.is_tcp || route.entry_port == 22)) labels += route.label;
    return labels;
  };
  CHECK(working({}) == "traefik.tcp.routers.t");
  CHECK(working({{"routers.u.rule", "HostSNI(`*`)"}}) == "traefik.tcp.routers.t");
  CHECK(working({{"routers.t.rule", "HostSNI(`b.org`)"}}) == "");
  CHECK(working({{"routers.t.tls.passthrough", "true"},
                 {"routers.u.tls.passthrough", "true"},
                 {"routers.u.rule", "HostSNI(`b.org`)"}}) == "traefik.tcp.routers.ttraefik.tcp.routers.u");
  for (const char* typo :
       {"router.t.middlewares", "routers.middlewares", "middlewares.m.ipallowlist.sourceranges"})
    CHECK(working({{typo, "m"}}) == "");
  CHECK(working({{"routers.t.middlewares", "lan"}}) == "");
  CHECK(working({{"routers.u.rule", "ClientIP(`10.0.0.0/8`)"}}) == "");
  CHECK(working({{"services.t.loadbalancer.proxyprotocol.version", "2"}}) == "");
  CHECK(working({{"routers.t.tls", "true"}}) == "");
  CHECK(working({{"routers.t.tls", "true"}, {"routers.t.rule", "HostSNI(`b.org`)"}}) ==
        "traefik.tcp.routers.t");
  CHECK(working({{"routers.t.tls.options", "mtls@file"}, {"routers.t.rule", "HostSNI(`b.org`)"}}) == "");
  CHECK(working({{"routers.t.entrypoints", "web"}}) == "traefik.http.routers.r");
}

TEST_CASE("traefik options: different TCP routers with one name get a warning") {
  std::array sources = {service_with("21", {}), service_with("22", {})};
  TraefikOptions options;
  for (RouteSource& source : sources) {
    options["entrypoints." + source.id + ".address"] = options["listen:" + source.id] = ":" + source.id;
    source.labels["traefik.tcp.routers.t.rule"] = "HostSNI(`*`)";
    source.labels["traefik.tcp.routers.t.entrypoints"] = source.id;
  }
  CHECK(join(resolve_routes(sources, known_traefik(options)).at(0).warnings, "").contains("same name"));
}

TEST_CASE("traefik options: what may restrict access closes the router") {
  const std::pair<TraefikOptions, const char*> cases[] = {
      {{{"entrypoints.tls.http.middlewares", "gone@file"}}, "no imported file"},
      {{{"entrypoints.tls.http.middlewares", "m@file"}, {"http.middlewares.m.chain.middlewares", "m"}},
       "contains itself"},
      {{{"entrypoints.tls.http.middlewares", "m@file"}, {"http.middlewares.m.plugin.geo", "true"}}, "plugin"},
      {{{"entrypoints.tls.http.middlewares", "m@file"}, {"http.middlewares.m.headers.allowedhosts", "b.org"}},
       "allowedhosts"},
      {{{"entrypoints.tls.http.middlewares", "m@file"}, {"http.middlewares.m.basicauth.usersfile", "/users"}},
       "not imported"},
      {{{"tls.options.default.clientauth.cafiles", "/ca.pem"}}, "client certificates"},
      {{{"entrypoints.tls.http.tls.options", "mtls@file"}}, "no imported file"},
      {{{"providers.swarm", "false"}}, "does not read"},
      {{{"providers.swarm.constraints", "!Label(`a`,`b`)"}}, "constraints"}};
  for (const auto& test : cases) {
    const HttpRoute route = first_route({{"routers.r.entrypoints", "tls"}}, known_traefik(test.first));
    CHECK_MESSAGE(route.error.contains(test.second), route.error);
  }
  CHECK(first_route({{"services.s.loadbalancer.server.scheme", "https"}}, known_traefik())
            .error.contains("insecureskipverify"));
}

TEST_CASE("traefik options: what cannot restrict access only warns") {
  const HttpRoute route = first_route({{"routers.r.middlewares", "m"},
                                       {"middlewares.m.errors.status", "404"},
                                       {"services.s.loadbalancer.healthcheck.path", "/"}},
                                      known_traefik());
  CHECK(route.error == "");
  CHECK(route.warnings.size() == 2);
}

TEST_CASE("traefik options: a router for HTTPS without a host warns that it has no certificate") {
  TraefikOptions labels = {{"routers.r.rule", "PathPrefix(`/app`)"}};
  CHECK(join(first_route(labels, known_traefik()).warnings, "").contains("its rule has no host"));
  labels["routers.r.tls.domains[0].main"] = "a.org";
  CHECK(first_route(labels, known_traefik()).warnings.empty());
}

TEST_CASE("traefik options: with a DNS provider, one wildcard serves all routers") {
  const auto certificates = [](const TraefikOptions& stored, const std::string& sans) {
    IngressSettings settings = known_traefik(stored);
    settings.acme = {.directory = "https://ca.test/dir", .dns_provider = "cloudflare"};
    const std::array sources = {service_with("a", {{"routers.a.rule", "Host(`a.org`)"},
                                                   {"routers.a.tls.certresolver", "dns"},
                                                   {"routers.a.tls.domains[0].sans", sans}}),
                                service_with("b", {{"routers.b.rule", "Host(`b.a.org`) || Host(`c.b.a.org`)"},
                                                   {"routers.b.tls", "true"}})};
    std::string names;
    for (const auto& [name, request] : tls_requests(resolve_routes(sources, settings))) names += name + " ";
    return names;
  };
  CHECK(certificates({}, "a.org") == "a.org b.a.org c.b.a.org ");
  CHECK(certificates({}, "*.a.org") == "*.a.org a.org c.b.a.org ");
  for (const char* key :
       {"entrypoints.tls.http.tls.domains[0].sans", "tls.stores.default.defaultgeneratedcert.domain.sans"})
    CHECK(certificates({{key, "a.org,*.a.org"}}, "a.org") == "*.a.org a.org c.b.a.org ");
}

TEST_CASE("traefik options: the provider decides which labels count") {
  TraefikOptions labels = {{"traefik.http.routers.r.rule", "Host(`a.org`)"}};
  CHECK(routing_labels(labels, known_traefik()).empty());
  IngressSettings settings = known_traefik({{"providers.swarm.exposedbydefault", "true"}});
  CHECK(routing_labels(labels, settings) == labels);
  CHECK(routing_labels(labels, settings, TraefikProvider::kDocker).empty());

  settings.traefik_options["providers.swarm.constraints"] = "Label(`zone`, `public`)";
  CHECK(routing_labels(labels, settings).empty());
  labels["zone"] = "public";
  CHECK(routing_labels(labels, settings) == labels);
  labels["traefik.Enable"] = "False";
  CHECK(routing_labels(labels, settings).empty());
}

TEST_CASE("traefik options: the labels of Traefik's own service outlive it") {
  const TraefikOptions own = {{"middlewares.up.redirectscheme.scheme", "https"},
                              {"routers.all.rule", "HostRegexp(`{any:.+}`)"},
                              {"routers.all.entrypoints", "web"},
                              {"routers.all.middlewares", "up"},
                              {"routers.all.service", "noop@internal"}};
  TraefikOptions stored = service_with("traefik", own).labels;
  stored.erase("traefik.enable");
  std::vector sources = {
      service_with("s", {{"routers.r.rule", "Host(`a.org`)"}, {"routers.r.middlewares", "up"}}),
      service_with("proxy", own)};
  for (const char* owner : {"proxy", kTraefikSource}) {
    const auto routes = resolve_routes(sources, known_traefik(stored));
    REQUIRE(routes.size() == 2);
    CHECK(std::ranges::count(routes, "", &HttpRoute::error) == 2);
    CHECK(build_route_maps(routes).sites.at("http:*").starts_with(owner));
    sources.pop_back();
  }
  CHECK(resolve_routes({}, known_traefik(stored)).empty());
}

TEST_CASE("traefik options: a port for api@internal closes no router, and exposes no server") {
  const TraefikOptions own = {{"services.api@internal.loadbalancer.server.port", "9999"},
                              {"middlewares.up.redirectscheme.scheme", "https"},
                              {"routers.all.rule", "HostRegexp(`{any:.+}`)"},
                              {"routers.all.entrypoints", "web"},
                              {"routers.all.middlewares", "up"},
                              {"routers.all.service", "noop@internal"},
                              {"routers.dashboard.rule", "Host(`traefik.a.org`)"}};
  const std::array sources = {service_with("proxy", own)};
  const auto routes = resolve_routes(sources, known_traefik());
  REQUIRE(routes.size() == 2);
  CHECK(routes[0].error == "");
  CHECK(routes[1].error.contains("a part of Traefik itself"));
  CHECK(!first_route({{"services.nas@file.loadbalancer.server.port", "80"}}, known_traefik()).error.empty());
}

TEST_CASE("traefik options: a route without servers blocks unless it redirects") {
  const auto is_blocking = [](TraefikOptions router) {
    router.insert({{"traefik.http.routers.own.rule", "Host(`traefik.a.org`)"},
                   {"traefik.http.routers.own.service", "api@internal"},
                   {"traefik.http.middlewares.up.redirectscheme.scheme", "https"}});
    const auto routes = resolve_routes(std::array{service_with("s", {})}, known_traefik(router));
    return preview_routes(routes).routes.at(0).is_blocking;
  };
  CHECK(is_blocking({}));
  CHECK(is_blocking(
      {{"traefik.http.routers.own.middlewares", "up"}, {"traefik.http.routers.own.tls", "true"}}));
  CHECK(!is_blocking(
      {{"traefik.http.routers.own.middlewares", "up"}, {"traefik.http.routers.own.entrypoints", "web"}}));
}

TEST_CASE("traefik options: a preview has each list that checks the peer") {
  const HttpRoute route = first_route(
      {{"routers.r.rule", "Host(`a.org`) && (ClientIP(`10.1.0.0/16`) || ClientIP(`10.2.0.0/16`))"},
       {"routers.r.middlewares", "lan,far"},
       {"middlewares.lan.ipallowlist.sourcerange", "172.18.0.0/16"},
       {"middlewares.far.ipallowlist.sourcerange", "192.0.2.0/24"},
       {"middlewares.far.ipallowlist.ipstrategy.depth", "1"}},
      known_traefik());
  const std::vector<std::vector<std::string>> lists = {{"172.18.0.0/16"}, {"10.1.0.0/16", "10.2.0.0/16"}};
  CHECK(preview_routes(std::array{route}).routes.at(0).peer_lists == lists);
}

TEST_CASE("traefik options: the proxy has a default certificate only if Traefik is known to have had one") {
  const auto has_default = [](const IngressSettings& settings) {
    const std::array routes = {first_route({{"routers.r.tls", "true"}}, known_traefik())};
    return proxy_tls_requests(routes, settings).contains(kDefaultCertificateHost);
  };
  CHECK(has_default(known_traefik()));
  CHECK(has_default(known_traefik({{"tls.options.default.snistrict", "false"}})));
  CHECK(has_default(known_traefik({{"tls.options.other.snistrict", "true"}})));
  CHECK(!has_default(known_traefik({{"tls.options.default.snistrict", "true"}})));
  CHECK(!has_default(known_traefik({{"tls.options.default.snistrict", "ture"}})));
  CHECK(!has_default(known_traefik({{"incomplete", "true"}})));
  CHECK(!has_default({.traefik_labels = true}));
  CHECK(!has_default({.traefik_options = known_traefik().traefik_options}));
}

TEST_CASE("traefik options: no site's certificate ever becomes the default one") {
  std::vector<ServedCertificate> certificates = {{.host = "a.org"}};
  const auto render = [&] {
    return render_haproxy({}, {}, certificates, {.uses_default_certificate = true});
  };
  CHECK(render().at(kHaproxyConfigFile).contains("strict-sni"));
  certificates.push_back({.host = kDefaultCertificateHost});
  CHECK(!render().at(kHaproxyConfigFile).contains("strict-sni"));
  CHECK(render().at(kHaproxyCertificateList).starts_with("/panal-ingress.pem "));
}

TEST_CASE("traefik options: a host has the TLS options on which its routers agree") {
  const IngressSettings settings = known_traefik(
      {{"entrypoints.tls.http.tls.options", "modern@file"}, {"http.routers.nas.rule", "Host(`file.org`)"}});
  const std::array sources = {service_with("s", {{"routers.a.rule", "Host(`entry.org`) || Host(`both.org`)"},
                                                 {"routers.b.rule", "Host(`own.org`)"},
                                                 {"routers.b.tls.options", "mtls@file"},
                                                 {"routers.c.rule", "Host(`plain.org`) || Host(`both.org`)"},
                                                 {"routers.c.tls", "true"}})};
  CHECK(hosts_with_tls_options(sources, settings) ==
        std::set<std::string>{"entry.org", "file.org", "own.org"});
}

TEST_CASE("traefik options: an earlier release gets no routers that it would serve without them") {
  const HttpIngressRow row = http_ingress_row(known_traefik());
  CHECK(!row.json.contains("TraefikLabels"));
  HttpIngressTable table;
  REQUIRE(apply_http_ingress_row(table, row));
  CHECK(table.settings == known_traefik());

  IngressSettings off = known_traefik();
  off.traefik_labels = false;
  REQUIRE(apply_http_ingress_row(table, http_ingress_row(off)));
  CHECK(!table.settings.traefik_labels);
}

TEST_CASE("traefik labels: forwardauth finds its service by name, and never another stack's") {
  const auto sso = [](const std::string& stack, const std::string& network) {
    RouteSource source =
        service_with(stack + "_sso", {{"routers." + stack + ".rule", "Host(`" + stack + ".org`)"}});
    source.aliases = {"sso"};
    source.networks = {{network, network}};
    return source;
  };
  const RouteSource app = service_with("app", {{"routers.r.rule", "Host(`app.org`)"},
                                               {"routers.r.middlewares", "m"},
                                               {"middlewares.m.forwardauth.address", "http://SSO:9091"}});
  const auto asked = [&app](std::vector<RouteSource> sources) {
    sources.push_back(app);
    const auto backends = auth_backends(resolve_routes(sources, known_traefik()));
    return backends.empty() ? "closed" : backends[0].source_id + " " + backends[0].network_id;
  };
  CHECK(asked({}) == "closed");
  CHECK(asked({sso("a", "n2")}) == "a_sso n2");
  CHECK(asked({sso("a", "n2"), sso("b", "n1")}) == "b_sso n1");
  CHECK(asked({sso("a", "n1"), sso("b", "n1")}) == "closed");
  RouteSource container = sso("a", "n1");
  container.id = "container/sso";
  CHECK(asked({container}) == "closed");
}

TEST_CASE("traefik labels: a rule with conditions does not open over HTTP what HTTPS protects") {
  const auto guards = [](const std::string& plain_rule, const std::string& secure_rule) {
    const RouteSource source = service_with("s", {{"routers.web.rule", plain_rule},
                                                  {"routers.web.entrypoints", "web"},
                                                  {"routers.tls.rule", secure_rule},
                                                  {"routers.tls.entrypoints", "websecure"},
                                                  {"routers.tls.middlewares", "m"},
                                                  {"middlewares.m.ipallowlist.sourcerange", "::1"}});
    const RouteRule first =
        build_route_rules(resolve_routes(std::array{source}, {.traefik_labels = true})).rules.at(0);
    return first.backend == kHttpsRedirectBackend && !first.is_https;
  };
  CHECK(guards("Host(`a.org`)", "Host(`a.org`) && PathRegexp(`^/admin`)"));
  CHECK(guards("Host(`a.org`) && Method(`GET`)", "Host(`a.org`)"));
  CHECK(guards("HostRegexp(`^a`)", "HostRegexp(`org$`)"));
  CHECK(!guards("Host(`b.org`) && Method(`GET`)", "Host(`a.org`)"));
}

TEST_CASE(
    "traefik labels: a router without entry points also serves HTTPS, unless another one decides that") {
  CHECK(first_route({}, {.traefik_labels = true}).tls == RouteTls::kInternal);
  const TraefikOptions guarded = {{"routers.s.rule", "Host(`a.org`) && Path(`/admin`)"},
                                  {"routers.s.entrypoints", "web"}};
  CHECK(!first_route(guarded, {.traefik_labels = true}).serves_https);
}

TEST_CASE("traefik labels: an unsupported router closes only its service's hosts, and they say so") {
  for (const char* rule :
       {"Host(`x.org`) && QueryRegexp(`k`, `v`)", "Host(`x.org`, `y.org`) && Path(`/long/enough`)"}) {
    const std::array sources = {service_with("other", {{"routers.o.rule", "Host(`b.org`)"}}),
                                service_with("s", {{"routers.a.rule", "Host(`x.org`)"},
                                                   {"routers.p.rule", "HostRegexp(`^a`)"},
                                                   {"routers.x.rule", rule}})};
    const auto routes = resolve_routes(sources, known_traefik({{"core.defaultrulesyntax", "v3"}}));
    CHECK(build_route_maps(routes).sites.at("https:b.org") == routes[0].id);
    CHECK(routes[0].matches[0].closed_by == "");
    CHECK(routes[1].matches[0].closed_by == "traefik.http.routers.x of s");
  }
}

TEST_CASE("traefik rules: a host pattern yields the names of its certificates") {
  const auto names = [](const std::string& rule) {
    return join(certificates_for_host_pattern(parse_traefik_rule(rule).matches.at(0).conditions.at(0).value),
                " ");
  };
  CHECK(names(R"(HostRegexp(`^.+\.example\.org$`))") == "*.example.org");
  CHECK(names("HostRegexp(`{name:[a-z]+}.example.org`)") == "*.example.org");
  CHECK(names("HostRegexp(`{name:[a-z][a-z0-9-]{0,62}}.example.org`)") == "*.example.org");
  CHECK(names(R"(HostRegexp("^(www\\.)?example\\.org$"))") == "example.org *.example.org");
  CHECK(names(R"(HostRegexp(`^([a-z]+\.)*example\.org$`))") == "example.org *.example.org");
  CHECK(names(R"(HostRegexp(`^app\..+`))") == "");
  CHECK(names(R"(HostRegexp(`.+\.org`))") == "");
}

TEST_CASE("http routes: private names stay on the internal CA and on HTTP") {
  const IngressSettings acme{.acme = {.directory = "https://ca.test/dir"}};
  const auto routes_of = [&acme](const std::string& label) {
    return resolve_routes(
        std::array{RouteSource{.id = "s", .labels = {{"panal.ingress", label}}, .networks = {{"n", "n"}}}},
        acme);
  };
  for (const std::string host :
       {"nas.lan", "nas", "a.b.local", "site.localhost", "x.internal", "*.home.arpa"}) {
    CHECK_MESSAGE(routes_of(host).at(0).plain_http == PlainHttp::kServe, host);
    CHECK_MESSAGE(tls_requests(routes_of(host)).at(host).source == RouteTls::kInternal, host);
    CHECK_MESSAGE(tls_requests(routes_of(host + " tls=acme")).at(host).source == RouteTls::kAcme, host);
  }
  const auto mixed = routes_of("nas.lan,nas.example.org");
  REQUIRE(mixed.size() == 2);
  CHECK((describe_route(mixed[0]) == "nas.example.org" && mixed[0].plain_http == PlainHttp::kRedirect));
  CHECK((describe_route(mixed[1]) == "nas.lan" && mixed[1].plain_http == PlainHttp::kServe));
}

TEST_CASE("traefik options: headers that cannot fit in the proxy's buffer are an error") {
  const auto with_headers = [](int count) {
    TraefikOptions options;
    std::vector<std::string> names;
    for (int i = 0; i < count; ++i) {
      const std::string& name = names.emplace_back("m" + std::to_string(i));
      options["middlewares." + name + ".headers.customresponseheaders.x-" + name] = std::string(4000, 'a');
    }
    options["routers.r.middlewares"] = join(names, ",");
    return first_route(options, known_traefik());
  };
  CHECK(with_headers(2).warnings.size() + 1 == with_headers(3).warnings.size());
  CHECK(with_headers(3).error.empty());
  CHECK(with_headers(13).error.contains("48 KiB"));
}

static HttpRoute file_route(const std::string& url, TraefikOptions options = {}) {
  options.insert({{"http.routers.r.rule", "Host(`a.org`)"},
                  {"http.routers.r.service", "s"},
                  {"http.services.s.loadbalancer.servers[0].url", url}});
  return resolve_routes({}, known_traefik(options)).at(0);
}

TEST_CASE("traefik options: a file's router leads to its servers without any label") {
  using Upstreams = std::vector<RouteUpstream>;
  CHECK(file_route("http://192.0.2.5:5000/ui").upstreams == Upstreams{{"192.0.2.5", 5000}});
  CHECK(file_route("HTTP://Nas.lan").upstreams == Upstreams{{"nas.lan", 80}});
  TraefikOptions dotted = {{"http.services.s.lan.loadbalancer.servers[0].url", "http://other"}};
  CHECK(file_route("http://nas", dotted).error == "");
  dotted["http.routers.r.service"] = "s.lan";
  CHECK(file_route("http://nas", dotted).upstreams == Upstreams{{"other", 80}});
  const HttpRoute secure =
      file_route("https://nas", {{"host:nas", "192.0.2.5"}, {"serverstransport.insecureskipverify", "true"}});
  CHECK(secure.upstreams == Upstreams{{"192.0.2.5", 443}});
  CHECK(secure.tls_server_name == "nas");
  const HttpRoute local = file_route("http://localhost:81", {{"host:localhost", "host-gateway"}});
  CHECK(local.upstreams == Upstreams{{"host.docker.internal", 81}});
  CHECK(local.warnings.size() == 1);

  for (const std::string url :
       {"", "nas:80", "ftp://nas", "https://nas", "http://", "http://nas:0", "http://*.lan",
        "http://ana:secret@nas", "http://localhost", "http://127.0.0.2", "http://0.0.0.0",
        "http://169.254.0.1", "http://224.0.0.1", "http://10.1", "http://[fd00::1]:80"}) {
    const std::string error = file_route(url).error;
    CHECK_MESSAGE((!error.empty() && !error.contains("secret")), url);
  }
  for (const std::string key : {"weighted.services[0].name", "middlewares", "loadbalancer.servers[1].url",
                                "loadbalancer.servers[2].url"})
    CHECK_MESSAGE(!file_route("http://nas", {{"http.services.s." + key, "h2c://other"}}).error.empty(), key);
}

TEST_CASE("traefik options: a file's router that never matches closes only the sites of its service") {
  for (const std::string rule : {"Host(`home.${DOMAIN}`)", "Host(`home.example.org`"}) {
    TraefikOptions options = {{"http.routers.x.rule", rule},
                              {"http.routers.x.service", "x"},
                              {"http.routers.x.middlewares", "m"},
                              {"http.middlewares.m.ipallowlist.sourcerange", "::1"},
                              {"http.services.x.loadbalancer.servers[0].url", "http://home"}};
    CHECK_MESSAGE(file_route("http://nas", options).matches.at(0).closed_by.empty(), rule);
    options["http.routers.x.service"] = "s";
    CHECK_MESSAGE(!file_route("http://nas", options).matches.at(0).closed_by.empty(), rule);
  }
}

TEST_CASE("traefik options: only a file may ask any server for forward authentication") {
  const std::string address = "http://192.0.2.5:9091";
  const HttpRoute stored = first_route({{"routers.r.middlewares", "m@file"}},
                                       known_traefik({{"http.middlewares.m.forwardauth.address", address}}));
  CHECK(auth_backends(std::span(&stored, 1)).at(0).upstreams.at(0) == RouteUpstream{"192.0.2.5", 9091});
  CHECK(first_route({{"routers.r.middlewares", "m"}, {"middlewares.m.forwardauth.address", address}},
                    known_traefik())
            .error.contains("no service"));
}

TEST_CASE("traefik labels: a service that is named like a file's does not lead to that one") {
  const HttpRoute route =
      first_route({{"routers.r.service", "s@file"}, {"services.s@file.loadbalancer.server.port", "80"}},
                  known_traefik({{"http.services.s.loadbalancer.servers[0].url", "http://nas"}}));
  CHECK(route.error.contains("is not supported"));
}

TEST_CASE("traefik options: a router with the built-in default rule closes no site") {
  const TraefikOptions labels = {{"routers.other.tls", "true"}};
  CHECK(!first_route(labels, known_traefik()).matches.empty());
  CHECK(first_route(labels, known_traefik({{"providers.swarm.defaultrule", "default"}})).matches.empty());
}

TEST_CASE("traefik options: a default rule applies to the containers that Traefik reaches") {
  TraefikOptions options = {{kDefaultRuleOption, "{{ .Name }} {{ normalize .ContainerName }}"}};
  DefaultRuleContainer container{"my_app", {}, {"front"}, true};
  CHECK(!apply_default_rule(options, container));
  options[kTraefikNetworksOption] = "edge,front";
  const auto routers = [&](TraefikOptions labels) {
    container.labels = std::move(labels);
    return traefik_options_below(apply_default_rule(options, container).value(), "traefik.http.routers.");
  };
  CHECK(routers({{"com.docker.compose.project", "p"}, {"com.docker.compose.service", "s"}}) ==
        TraefikOptions{{"s-p.rule", "s-p my-app"}});
  CHECK(routers({{"traefik.http.routers.a.tls", "true"}, {"traefik.http.routers.b.Rule", "own"}}) ==
        TraefikOptions{{"a.rule", "my-app my-app"}, {"a.tls", "true"}, {"b.Rule", "own"}});
  CHECK(routers({{"traefik.tcp.routers.a.rule", "HostSNI(`*`)"}}).empty());
  CHECK(routers({{"panal.ingress.a", "a.org"}}).empty());
  CHECK(routers({{"traefik.http.routers.a.rule", ""}}).at("a.rule") == "my-app my-app");
  for (const char* network : {"back", "host", "none"}) {
    container.networks = {network};
    CHECK(routers({}).empty());
  }
  CHECK(apply_default_rule(options, {"portless", {}, {"front"}}).value().empty());
  CHECK(!apply_default_rule(options,
                            {"replica", {{"com.docker.compose.container-number", "2"}}, {"front"}, true}));
}

TEST_CASE("traefik options: a router that loses one host keeps the others") {
  const std::array sources = {service_with("a", {{"routers.a.rule", "Host(`a.org`) || Host(`both.org`)"}}),
                              service_with("b", {{"routers.b.rule", "Host(`b.org`) || Host(`both.org`)"}})};
  const IngressSettings settings = known_traefik({{kImportVersionOption, "2"}});
  const HttpRoute route = resolve_routes(sources, settings).at(1);
  CHECK((route.error.empty() && !route.matches[0].is_taken && route.matches[1].is_taken));
  CHECK(join(route.warnings, "").contains("both.org is already routed to a"));
  CHECK(check_routes(sources[1], sources, settings));
  CHECK(!resolve_routes(sources, known_traefik({{kTraefikNetworksOption, "front"}})).at(1).error.empty());
}

TEST_CASE("traefik options: custom headers for WebSockets are ignored") {
  const auto route = [](const char* value) {
    return first_route(
        {{"routers.r.middlewares", "m"}, {"middlewares.m.headers.customrequestheaders.upgrade", value}},
        known_traefik({{kImportVersionOption, "2"}}));
  };
  CHECK((route("WebSocket").error.empty() && route("WebSocket").warnings.size() == 1));
  CHECK(!route("").error.empty());
}

TEST_CASE("traefik options: an invalid host closes no site of another service") {
  const auto closes_other = [](const std::string& rule) {
    const HttpRoute other = first_route({}, known_traefik({{kImportVersionOption, "2"},
                                                           {"http.routers.bad.rule", rule},
                                                           {"http.routers.bad.priority", "99"},
                                                           {"http.routers.bad.middlewares", "missing"}}));
    return !other.matches.at(0).closed_by.empty();
  };
  for (const char* rule :
       {"Host(``)", "Host(`b.$DOMAIN`) || Host(`.org`)", "Host(`b.org:80`) && PathPrefix(`/`)"})
    CHECK_MESSAGE(!closes_other(rule), std::string(rule));
  for (const char* rule : {"Host(`*`)", "!Host(`b..org`)", "Host(`b..org`) || PathPrefix(`/`)"})
    CHECK_MESSAGE(closes_other(rule), std::string(rule));
}

TEST_CASE("traefik options: forward authentication at a site's URL asks that site's service") {
  const auto protected_route = [](TraefikOptions site,
                                  const TraefikOptions& options = {{kImportVersionOption, "2"}}) {
    site.insert({{"routers.sso.rule", "Host(`sso.org`)"}, {"services.sso.loadbalancer.server.port", "9091"}});
    const RouteSource app =
        service_with("app", {{"routers.r.rule", "Host(`a.org`)"},
                             {"routers.r.middlewares", "m"},
                             {"middlewares.m.forwardauth.address", "https://sso.org/verify?a"}});
    return resolve_routes(std::array{app, service_with("sso", site)}, known_traefik(options)).at(0);
  };
  const HttpRoute backend = auth_backends(std::array{protected_route({})}).at(0);
  CHECK((backend.source_id == "sso" && backend.port == 9091 && backend.protocol == RouteProtocol::kHttp1));
  for (const std::string path : {"/verify", "/%76erify", "//verify", "/a/../verify"}) {
    const HttpRoute route = first_route({{"routers.r.middlewares", "m"},
                                         {"routers.sso.rule", "Host(`sso.org`)"},
                                         {"middlewares.m.forwardauth.address", "https://sso.org" + path}},
                                        known_traefik({{kImportVersionOption, "2"}}));
    CHECK_MESSAGE(route.error.empty() == (path == "/verify"), path);
  }
  CHECK(!protected_route({}, {}).error.empty());
  for (const char* rule :
       {"PathPrefix(`/`)", "Host(`sso.org`) && Path(`/a`)", "Host(`sso.org`) && Method(`PUT`)"})
    CHECK(!protected_route({{"routers.sso.rule", rule}}).error.empty());
  CHECK(!protected_route({{"routers.sso.middlewares", "m"}}).error.empty());
  CHECK(!protected_route({{"routers.sso.middlewares", "p"}, {"middlewares.p.addprefix.prefix", "/p"}})
             .error.empty());
}

TEST_CASE("traefik options: a file's router may use the service of one container") {
  IngressSettings settings = known_traefik({{kImportVersionOption, "2"},
                                            {"http.routers.r.rule", "Host(`a.org`)"},
                                            {"http.routers.r.service", "s@docker"}});
  std::vector sources = {service_with("container/app", {{"services.s.loadbalancer.server.port", "81"}})};
  sources[0].aliases = {"app"};
  CHECK(!resolve_routes(sources, settings).at(0).error.empty());
  settings.traefik_options[kTraefikNetworksOption] = "front";
  CHECK(resolve_routes(sources, settings).at(0).upstreams == std::vector<RouteUpstream>{{"app", 81}});
  sources.push_back(sources[0]);
  CHECK(!resolve_routes(sources, settings).at(0).error.empty());
}

TEST_CASE("traefik options: the import of release 0.15.0 opens no further site") {
  // The labels and the stored options of a site at a.org.
  const std::pair<TraefikOptions, TraefikOptions> cases[] = {
      {{{"routers.r.middlewares", "m"}, {"middlewares.m.headers.customrequestheaders.upgrade", "websocket"}},
       {}},
      {{{"routers.r.middlewares", "m"},
        {"routers.sso.rule", "Host(`sso.org`)"},
        {"middlewares.m.forwardauth.address", "https://sso.org/"}},
       {}},
      {{{"routers.r.rule", "Host(`b.org`)"}},
       {{"http.routers.f.rule", "Host(`a.org`)"}, {"http.routers.f.service", "s@docker"}}},
      {{},
       {{"http.routers.bad.rule", "Host(`b..org`)"},
        {"http.routers.bad.middlewares", "missing"},
        {"http.routers.bad.priority", "99"}}},
      {{{"routers.r.rule", "Host(`b.org`)"}},
       {{"http.routers.f.rule", "Host(`a.org`)"},
        {"http.routers.f.service", "noop@internal"},
        {"http.routers.bad.rule", "Host("},
        {"http.routers.bad.priority", "99"},
        {"http.routers.bad.middlewares", "missing"},
        {"http.routers.bad.service", "gone@docker"}}}};
  for (auto [labels, options] : cases) {
    labels.insert({{"routers.r.rule", "Host(`a.org`)"}, {"services.s.loadbalancer.server.port", "81"}});
    std::array sources = {service_with("container/app", labels)};
    sources[0].aliases = {"app"};
    const auto is_served = [&sources](const TraefikOptions& stored) {
      return std::ranges::any_of(resolve_routes(sources, known_traefik(stored)), [](const HttpRoute& route) {
        return route.error.empty() && route.matches.at(0).host == "a.org" &&
               route.matches[0].closed_by.empty();
      });
    };
    options[kTraefikNetworksOption] = "front";
    CHECK(!is_served(options));
    options[kImportVersionOption] = "2";
    CHECK(is_served(options));
  }
}

TEST_CASE("traefik options: TCP routers start no proxy without a port of their own") {
  IngressSettings settings =
      known_traefik({{"providers.swarm.exposedbydefault", "true"}, {"tcp.routers.t.rule", "HostSNI(`*`)"}});
  const TraefikOptions labels = {{"traefik.tcp.routers.t.rule", "HostSNI(`*`)"}};
  CHECK((routing_labels(labels, settings).empty() && !has_stored_sites(settings)));
  settings.traefik_options["listen:ssh"] = ":22";
  CHECK((!routing_labels(labels, settings).empty() && has_stored_sites(settings)));
}

TEST_CASE("traefik options: a route to the proxy is no loop if another router may get its requests") {
  const auto routes = resolve_routes(std::array{service_with("s", {{"routers.a.rule", "Host(`a.org`)"},
                                                                   {"routers.a.entrypoints", "tls"},
                                                                   {"routers.b.rule", "Host(`a.org`)"},
                                                                   {"routers.b.entrypoints", "web"}})},
                                     known_traefik());
  CHECK(!loops_through(routes.at(0), 80, routes));
  CHECK(loops_through(routes.at(0), 80, std::span(routes).first(1)));
}

// The expected results are those of Traefik 2.11.2 and 3.7.1.
TEST_CASE("traefik labels: a label that Traefik cannot decode closes all routers of its source") {
  const auto route = [](const std::string& text, const char* version) {
    std::array sources = {service_with("s", {{"routers.r.rule", "Host(`a.org`)"}})};
    const auto label = split(text.starts_with('.') ? "traefik.http.middlewares.m" + text : text, '=');
    sources[0].labels[label.at(0)] = label.at(1);
    return resolve_routes(sources, known_traefik({{kImportVersionOption, version}})).at(0);
  };
  for (const std::string label :
       {".basicauth.user=x", ".headers.framedeny=yes", ".headers.stsseconds=", ".ratelimit.period=1d",
        ".headers=true", ".basicauth.realm[0]=x", ".basicauth.users.a.b=x", ".plugin=true",
        ".chain..middlewares=a", "traefik.tcp.routers.t.foo=1", "traefik.udp.routers.u.rule=x",
        "traefik.https.routers.t.rule=x", "traefik.enabled=true", "traefik.docker.lbswarm=x",
        "traefik.http.routers.z.foo=1", "Traefik.http.middlewares.m.compress=true"}) {
    CHECK_MESSAGE(route(label, "2").error.contains("Traefik ignores"), label);
    CHECK_MESSAGE((route(label, "").error.empty() && route(label, "").warnings.size() == 1), label);
  }
  for (const std::string label :
       {".ratelimit.period=5", ".compress=foo", ".basicauth.users[0]=x",
        ".headers.customrequestheaders.a.b=x", ".plugin.a.b[0].c=1", ".ipallowlist.sourcerange=bad",
        "traefik.port=80", "traefik.tls=true", "traefik.HTTP.middlewares.m.compress=true",
        "traefik.tcp.routers.t=a", "traefik.tcp.routers.t.tls.domains.0.main=a"})
    CHECK_MESSAGE(route(label, "2").error.empty(), label);
}

TEST_CASE("traefik options: the trusted addresses of an entry point apply only to its port") {
  IngressSettings settings =
      known_traefik({{"entrypoints.web.forwardedheaders.trustedips", "10.0.0.1, 10.1.0.0/16"},
                     {"entrypoints.tls.forwardedheaders.trustedips", "10.1.0.0/16"}});
  settings.trusted_ranges = {"10.0.0.1/32", "10.1.0.0/16", "10.2.0.0/16"};
  CHECK(trusted_ranges_on(80, settings) == settings.trusted_ranges);
  CHECK(join(trusted_ranges_on(443, settings), " ") == "10.1.0.0/16 10.2.0.0/16");
}

TEST_CASE("traefik labels: a limit for bodies warns that it needs their length") {
  const HttpRoute route =
      first_route({{"routers.r.middlewares", "m"}, {"middlewares.m.buffering.maxrequestbodybytes", "9"}},
                  known_traefik());
  CHECK(join(route.warnings, "").contains("Content-Length"));
}

}  // namespace panal
