#include "cli/http_ingress/traefik_losses.h"

#include <doctest/doctest.h>

#include "cli/http_ingress/traefik_listeners.h"

namespace panal::cli {

using EffectsBySubject = std::map<std::string, TraefikLoss::Effect>;

static EffectsBySubject effects_by_subject(const std::vector<TraefikLoss>& losses) {
  EffectsBySubject effects;
  for (const TraefikLoss& loss : losses) effects[loss.subject] = loss.effect;
  return effects;
}

TEST_CASE("traefik losses: options that are carried over, empty or off are not lost") {
  CHECK(find_lost_options({{"entrypoints.web.address", ":80"},
                           {"entrypoints.web.forwardedheaders.insecure", "false"},
                           {"entrypoints.web.proxyprotocol.trustedips", "10.0.0.1"},
                           {"entrypoints.web.http.encodedcharacters.allowencodedslash", "true"},
                           {"providers.docker.watch", "true"},
                           {"providers.file.directory", "/rules"},
                           {"providers.redis", "false"},
                           {"api.dashboard", "false"},
                           {"tcp.routers", "true"},
                           {"http.services.nas.loadbalancer.servers[0].url", "http://10.0.0.2"},
                           {"certificatesresolvers.le.acme.dnschallenge.provider", "ovh"}})
            .empty());
}

TEST_CASE("traefik losses: every other option is named") {
  using enum TraefikLoss::Effect;
  const auto lost = [](const std::string& key, const std::string& value) {
    return effects_by_subject(find_lost_options({{"entrypoints.web.address", ":80"}, {key, value}}));
  };
  for (const char* key : {"entrypoints.web.transport.respondingtimeouts.readtimeout", "entrypoints.web.http3",
                          "entrypoints.web.forwardedheaders.insecure", "tls.options.default.ciphersuites",
                          "certificatesresolvers.ts.tailscale", "future.option"})
    CHECK(lost(key, "true") == EffectsBySubject{{key, kDiffers}});
  for (const char* key :
       {"entrypoints.web.http.sanitizepath", "entrypoints.web.http.encodedcharacters.allowencodedslash"})
    CHECK(lost(key, "false") == EffectsBySubject{{key, kDiffers}});
  CHECK(lost("providers.redis.password", "secret") == EffectsBySubject{{"providers.redis", kUnknown}});
  CHECK(lost("metrics.prometheus.buckets", "1,2") == EffectsBySubject{{"metrics", kNone}});
  CHECK(lost("tcp.routers.ssh.rule", "HostSNI(`*`)") == EffectsBySubject{{"tcp.routers.ssh", kNone}});
  CHECK(lost("entrypoints.ssh.address", ":22") == EffectsBySubject{{"the entry point ssh on :22", kNone}});
}

TEST_CASE("traefik losses: a name matters if a neighbor may use it") {
  using enum TraefikLoss::Effect;
  const TraefikOptions options = {{"providers.docker.endpoint", "tcp://socket:2375"}};
  const TraefikDeployment traefik{
      .name = "traefik", .endpoints = {{.network = "front", .network_id = "id", .names = {"traefik"}}}};
  std::vector<TraefikWorkload> workloads = {
      {.name = "shop", .source = "shop", .networks = {"id"}},
      {.name = "db", .source = "db", .networks = {"back"}},
      {.name = "socket", .source = "socket", .networks = {"front"}, .aliases = {"socket"}}};
  const std::vector<RouteReport> routes = {{.host = "shop.test", .service = "shop", .network_id = "id"}};
  const auto lost = [&] {
    return effects_by_subject(find_lost_connections({options, traefik, workloads}, routes));
  };
  const std::string name = "the name traefik on the network front";
  CHECK(lost() == EffectsBySubject{{name, kNone}});
  workloads[0].environment = {"API=http://Traefik:80/api"};
  CHECK(lost() == EffectsBySubject{{name, kUnknown}});
  workloads = {{.name = "tunnel", .source = "tunnel", .networks = {"front"}}};
  CHECK(lost() == EffectsBySubject{{name, kUnknown}, {"providers.docker.endpoint", kUnknown}});
}

TEST_CASE("traefik losses: an address on the LAN, a further port and a shared network stack are named") {
  using enum TraefikLoss::Effect;
  const TraefikDeployment traefik{.name = "traefik",
                                  .published = {{"443", ":443"}, {"443", ":8443"}},
                                  .network_owner = "vpn",
                                  .endpoints = {{.network = "lan", .is_on_lan = true}}};
  CHECK(effects_by_subject(find_lost_connections({{}, traefik, {}}, {})) ==
        EffectsBySubject{{"the address on the network lan", kDiffers},
                         {"the published address :8443", kDiffers},
                         {"the network stack that Traefik shares with vpn", kUnknown}});
}

TEST_CASE("traefik losses: a further port opens on other nodes only if the routing mesh has it") {
  TraefikDeployment traefik{.published = {{"22", ":2222"}}, .has_other_nodes = true};
  TraefikOptions options = {{"entrypoints.ssh.address", ":2222"}};
  add_listen_option(traefik, "ssh", ":22", options);
  CHECK(!options.contains("listen:ssh"));
  traefik.mesh_ports = {"2222"};
  add_listen_option(traefik, "ssh", ":22", options);
  CHECK(options["listen:ssh"] == ":2222");
}

TEST_CASE("traefik losses: a route that may fail in Traefik gets a warning") {
  const TraefikDeployment traefik{.endpoints = {{.network = "front", .network_id = "front"}}};
  const std::vector<TraefikWorkload> workloads = {{.labels = {{"traefik.http.routers.a.entryPoints", "WEB"}},
                                                   .source = "shop",
                                                   .networks = {"front", "back"}}};
  std::vector<RouteReport> routes = {
      {.label = "traefik.http.routers.a", .service = "shop", .network_id = "back"}};
  account_for_upstreams({{}, traefik, workloads}, routes);
  CHECK(routes[0].warnings.size() == 2);
}

TEST_CASE("traefik losses: a site without a route gets an error") {
  const TraefikOptions options = {{"providers.docker", "true"},
                                  {"providers.docker.defaultrule", "Host(`{{ .Name }}.test`)"},
                                  {"http.routers.nas.rule", "Host(`nas.test`)"}};
  const std::vector<TraefikWorkload> workloads = {
      {.labels = {{"traefik.enable", "true"}}, .source = "shop", .networks = {"front"}, .exposes_port = true},
      {.source = "db"},
      {.is_service = true,
       .source = "wiki",
       .task_labels = {{"traefik.enable", "true"}, {"traefik.http.routers.a.rule", "Path(`/`)"}}}};
  std::vector<RouteReport> routes;
  account_for_upstreams({options, {}, workloads}, routes);
  REQUIRE(routes.size() == 3);
  CHECK(routes[0].error.contains("defaultRule"));
  CHECK(routes[1].error.contains("deploy.labels"));
  CHECK(routes[2].error.contains("http.routers.nas"));
}

}  // namespace panal::cli
