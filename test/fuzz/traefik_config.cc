// Fuzzes the formats of Traefik's configuration, and the routes that its options yield.
#include "cli/http_ingress/traefik_config.h"

#include "base/text.h"
#include "cli/http_ingress/traefik_losses.h"
#include "fuzz.h"
#include "model/traefik_templates.h"
#include "swarm/http_ingress/haproxy_config.h"
#include "swarm/http_ingress/routes.h"

using namespace panal;

static void check_routes_with(const TraefikOptions& options) {
  const std::vector<RouteSource> sources = {{.id = "s",
                                             .labels = {{"traefik.enable", "true"},
                                                        {"traefik.http.routers.r.rule", "Host(`a.org`)"},
                                                        {"traefik.http.routers.r.middlewares", "m@file"}},
                                             .networks = {{"id", "front"}}}};
  const auto routes = resolve_routes(
      sources, {.traefik_labels = true, .traefik_options = cli::stored_traefik_options(options)});
  const auto files = render_haproxy(routes, {}, {}, {.directory = "/config"});
  MUST(std::ranges::all_of(files.at(kHaproxyConfigFile),
                           [](char c) { return c == '\n' || (c >= ' ' && c <= '~'); }));
  for (const auto& losses :
       {cli::find_lost_options(options), cli::find_lost_connections({options, {}, {}}, {})})
    for (const cli::TraefikLoss& loss : losses) MUST(!loss.subject.empty());
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view text = as_text(data, size);
  const std::vector<std::string> lines = split(text, '\n');
  check_routes_with(cli::parse_traefik_flags(lines));
  check_routes_with(cli::parse_traefik_environment(lines));
  for (const char* name : {"a.yml", "a.toml"})
    check_routes_with(cli::parse_traefik_file(name, text, lines).value_or(TraefikOptions{}));
  const auto labels =
      apply_default_rule({{kDefaultRuleOption, std::string(text)}, {kTraefikNetworksOption, "front"}},
                         {"app", {}, {"front"}, true});
  MUST(!labels || labels->size() <= 1);
  const auto certificates = cli::parse_acme_storage(text);
  MUST(certificates || !certificates.error().message.empty());
  return 0;
}
