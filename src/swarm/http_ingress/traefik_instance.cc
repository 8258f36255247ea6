#include "swarm/http_ingress/traefik_instance.h"

#include <fmt/core.h>

#include <set>

#include "base/text.h"
#include "swarm/http_ingress/traefik_middlewares.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr std::string_view kFileRouterPrefix = "file-",
                                  kRedirectRouterPrefix = "redirect-entry-point-";

// Returns the definitions from Traefik's files as labels. Unlike in a label, a router's name may have dots.
// They become colons, so that the router keeps its rule.
static TraefikOptions file_definitions_as_labels(const TraefikOptions& options) {
  TraefikOptions definitions = traefik_options_below(options, "http."), labels;
  std::vector<std::string> dotted_names;
  for (const auto& [key, value] : traefik_options_below(definitions, "routers."))
    if (glob_match("*.*.rule", key)) dotted_names.push_back(key.substr(0, key.rfind('.')));
  std::ranges::sort(dotted_names, std::greater());  // "a.b.c" takes its options before "a.b".
  for (const std::string& name : dotted_names)
    for (const auto& [key, value] : take_traefik_options_below(definitions, "routers." + name + "."))
      labels[fmt::format("traefik.http.routers.{}.{}", join(split(name, '.'), ":"), key)] = value;
  for (const auto& [key, value] : definitions) labels["traefik.http." + key] = value;
  return labels;
}

TraefikInstance::TraefikInstance(const TraefikOptions& options)
    : options_(options), facts_(read_traefik_facts(options)), own_labels_(group_traefik_labels(options)) {
  std::vector<std::string> all;
  for (const auto& [key, address] : traefik_options_below(options, "entrypoints.")) {
    const std::string name = key.substr(0, key.find('.'));
    if (key != name + ".address") continue;
    const std::string prefix = "entrypoints." + name + ".";
    TraefikEntryPoint& entry = entry_points_[name] = {entry_point_address(options, name), address,
                                                      traefik_option(options, prefix + "http.middlewares")};
    for (const auto& [rest, value] : traefik_options_below(options, prefix + "http.tls"))
      entry.tls["tls" + rest] = value;
    if (name != "traefik") all.push_back(name);  // That one is for Traefik's dashboard.
    if (parse_bool(traefik_option(options, prefix + "asdefault")).value_or(false))
      default_entry_points_.push_back(name);
  }
  if (default_entry_points_.empty()) default_entry_points_ = std::move(all);
  files_ = group_traefik_labels(file_definitions_as_labels(options));
}

Result<std::string> TraefikInstance::upstream_host(const std::string& name) const {
  const std::string address = traefik_option(facts_.hosts, name);
  if (address.empty()) return parse_upstream_host(name);
  TRYV(parse_route_host(name));
  return parse_upstream_host(address == "host-gateway" ? kHostGatewayName : address);
}

void TraefikInstance::set_entry_port(HttpRoute& route, uint16_t port) const {
  for (const auto& [name, point] : entry_points_)
    if (point.served && point.served->port == port && !point.served->is_published)
      route.warnings.push_back(
          fmt::format("port {0} is not published: clients reach it at panal-ingress:{0}, but only from a "
                      "network of Traefik's that has a site",
                      port));
  route.entry_port = port;
  route.id += "__" + std::to_string(port);
}

bool has_stored_sites(const IngressSettings& settings) {
  const bool serves_tcp = !read_traefik_facts(settings.traefik_options).listeners.empty();
  return settings.traefik_labels &&
         std::ranges::any_of(settings.traefik_options, [serves_tcp](const auto& option) {
           const auto& [key, value] = option;
           return key.starts_with("http.routers.") || (serves_tcp && key.starts_with("tcp.routers.")) ||
                  glob_match("traefik.http.services.*.url", key) ||
                  (glob_match("traefik.http.routers.*.service", key) && lower(value).ends_with("@file"));
         });
}

bool serves_default_certificate(const IngressSettings& settings) {
  const TraefikOptions& options = settings.traefik_options;
  if (!settings.traefik_labels || served_entry_points(options).empty()) return false;
  if (read_traefik_facts(options).is_incomplete) return false;  // Only Traefik's files have TLS options.
  const std::string strict = traefik_option(options, "tls.options.default.snistrict");
  return strict.empty() || !parse_bool(strict).value_or(true);
}

std::vector<std::string> trusted_ranges_on(uint16_t port, const IngressSettings& settings) {
  std::vector<std::string> ranges = settings.trusted_ranges;
  if (ranges.empty() || !settings.traefik_labels) return ranges;
  const auto canonical = [](const std::string& list) {
    return parse_allow_list(list).value_or(middleware::AllowList{}).subnets;
  };
  std::set<std::vector<std::string>> here, elsewhere;
  for (const auto& [name, address] : served_entry_points(settings.traefik_options)) {
    const std::string list =
        traefik_option(settings.traefik_options, "entrypoints." + name + ".forwardedheaders.trustedips");
    for (const std::string& range : split_label_list(list))
      (address.port == port ? here : elsewhere).insert(canonical(range));
  }
  std::erase_if(ranges, [&](const std::string& range) {
    return elsewhere.contains(canonical(range)) && !here.contains(canonical(range));
  });
  return ranges;
}

std::string qualify_file_references(const std::string& list) {
  std::vector<std::string> names = split_label_list(list);
  for (std::string& name : names)
    if (!name.empty() && !name.contains('@')) name += "@file";
  return join(names, ",");
}

std::string stored_router_key(const std::string& label) {
  const std::string name = label.substr(label.rfind('.') + 1);
  if (name.starts_with(kFileRouterPrefix))
    return (label.starts_with("traefik.tcp.") ? "tcp.routers." : "http.routers.") +
           name.substr(kFileRouterPrefix.size());
  if (name.starts_with(kRedirectRouterPrefix))
    return "entrypoints." + name.substr(kRedirectRouterPrefix.size()) + ".http.redirections";
  return label;
}

RouteSource TraefikInstance::own_source() const {
  RouteSource source{.id = kTraefikSource, .name = kTraefikSource, .rank = UINT64_MAX};
  const auto add = [&source](const std::string& name, const TraefikOptions& options) {
    for (const auto& [key, value] : options)
      source.labels[fmt::format("traefik.http.{}.{}", name, key)] = value;
  };
  // Traefik's container is gone, so only the services with a URL remain of its own labels.
  for (auto [name, router] : own_labels_.routers) {
    std::string& service = router["service"];
    if (service.empty() && own_labels_.services.size() == 1) service = own_labels_.services.begin()->first;
    const auto own = own_labels_.services.find(referenced_name(service));
    if (own != own_labels_.services.end() && own->second.contains("loadbalancer.server.url"))
      add("services." + own->first, own->second);
    else if (!service.contains('@'))
      service = "noop@internal";
    add("routers." + name, router);
  }
  for (auto [name, router] : files_.routers) {
    for (const char* key : {"middlewares", "service"}) router[key] = qualify_file_references(router[key]);
    if (router["service"].empty()) router["service"] = "@file";  // Only a label has a default service.
    add(fmt::format("routers.{}{}", kFileRouterPrefix, name), router);
  }
  for (const auto& [key, value] : traefik_options_below(options_, "tcp.routers."))
    source.labels[fmt::format("traefik.tcp.routers.{}{}", kFileRouterPrefix, key)] =
        key.ends_with(".service") ? qualify_file_references(value) : value;

  for (const auto& [name, entry] : entry_points_) {
    TraefikOptions redirect =
        traefik_options_below(options_, "entrypoints." + name + ".http.redirections.entrypoint.");
    const std::string target = lower(traefik_option(redirect, "to"));
    const std::string address = entry_points_.contains(target) ? entry_points_.at(target).address : target;
    if (!entry.served || !address.contains(':')) continue;
    redirect.insert(
        {{"scheme", "https"}, {"permanent", "true"}, {"priority", std::to_string(INT64_MAX - 1)}});
    const std::string port = address.substr(address.rfind(':') + 1);
    const std::string router = std::string(kRedirectRouterPrefix) + name;
    add("routers." + router, {{"rule", "PathPrefix(`/`)"},
                              {"entrypoints", name},
                              {"priority", redirect["priority"]},
                              {"middlewares", router},
                              {"service", "noop@internal"}});
    add("middlewares." + router + ".redirectscheme", {{"scheme", redirect["scheme"]},
                                                      {"permanent", redirect["permanent"]},
                                                      {"port", port.substr(0, port.find('/'))}});
  }
  return source;
}

}  // namespace panal
