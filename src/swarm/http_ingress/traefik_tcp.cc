#include "swarm/http_ingress/traefik_tcp.h"

#include <fmt/core.h>

#include "base/text.h"
#include "swarm/http_ingress/route_regex.h"
#include "swarm/http_ingress/traefik_middlewares.h"
#include "swarm/http_ingress/traefik_services.h"
#include "swarm/http_ingress/upstreams.h"
#include "swarm/http_ingress/values.h"

namespace panal {

static constexpr const char* kTcpRouterPrefix = "traefik.tcp.routers.";
static constexpr size_t kMaxTcpRouterNameBytes = 128;

// Groups the keys "PREFIX" "NAME.OPTION" by name.
static std::map<std::string, TraefikOptions> tcp_sections(const TraefikOptions& labels,
                                                          std::string_view prefix) {
  std::map<std::string, TraefikOptions> sections;
  for (const auto& [label, value] : labels) {
    const std::string key = lower(label);
    if (const size_t dot = key.find('.', prefix.size()); key.starts_with(prefix) && dot != std::string::npos)
      sections[key.substr(prefix.size(), dot - prefix.size())][key.substr(dot + 1)] = trim(value);
  }
  return sections;
}

static Result<> take_tcp_upstreams(TraefikOptions& service, const TraefikInstance& instance,
                                   HttpRoute& route) {
  for (size_t i = 0; i < kMaxUpstreams; ++i) {
    const std::string address =
        lower(take_traefik_option(service, fmt::format("loadbalancer.servers[{}].address", i)));
    if (address.empty()) break;
    const size_t colon = address.rfind(':');
    TRY(const std::string host, instance.upstream_host(address.substr(0, colon)));
    TRY(const uint16_t port, parse_route_port(address.substr(colon + 1)));
    route.upstreams.push_back({host, port});
  }
  if (route.upstreams.empty()) return fail(Code::kInvalid, "no imported file gives its service an address");
  return {};
}

static Result<> apply_tcp_service(std::string name, const RouteSource& source, const TraefikLabels& labels,
                                  const TraefikInstance& instance, HttpRoute& route) {
  TraefikOptions service;
  if (name.ends_with("@file")) {
    service =
        traefik_options_below(instance.options(), "tcp.services." + name.substr(0, name.rfind('@')) + ".");
    TRYV(take_tcp_upstreams(service, instance, route));
    route.is_suspended = source.is_stopped;
  } else {
    auto services = tcp_sections(source.labels, "traefik.tcp.services.");
    if (name.empty() && services.size() == 1) name = services.begin()->first;
    if (name.empty() ? !services.empty() : !services.contains(name))
      return fail(Code::kInvalid, "it must name a TCP service that its labels define");
    service = services[name];
    route.port = source.lowest_port;
    if (const std::string port = take_traefik_option(service, "loadbalancer.server.port"); !port.empty()) {
      TRY(route.port, parse_route_port(port));
    }
    TRY(route.network_id, traefik_network(source, labels, instance));
  }
  route.traefik_service = name;
  service.erase("loadbalancer.terminationdelay");
  return check_no_traefik_options(service);
}

// Traefik drops a source with an unknown key, which may be a misspelled protection.
static Result<> check_tcp_label_keys(const RouteSource& source) {
  static const std::vector<std::string> kKeys = split(
      "routers.*.rule routers.*.rulesyntax routers.*.entrypoints routers.*.service routers.*.priority "
      "routers.*.middlewares "
      "routers.*.tls routers.*.tls.* services.*.loadbalancer.* middlewares.*.ipallowlist.sourcerange "
      "middlewares.*.ipwhitelist.sourcerange middlewares.*.inflightconn.amount",
      ' ');
  for (const auto& label : source.labels) {
    const std::string key = lower(label.first);
    const auto matches = [&key](const std::string& known) { return glob_match("traefik.tcp." + known, key); };
    if (key.starts_with("traefik.tcp") && std::ranges::none_of(kKeys, matches))
      return fail(Code::kInvalid, "the label " + quote_label_text(label.first) + " is not supported");
  }
  return {};
}

static Result<> apply_tcp_router(TraefikOptions router, const RouteSource& source,
                                 const TraefikLabels& labels, const TraefikContext& context,
                                 HttpRoute& route) {
  if (!labels.error.empty()) return fail(Code::kInvalid, labels.error);
  TRYV(check_tcp_label_keys(source));
  TraefikOptions tls;
  for (const auto& [rest, value] : traefik_options_below(router, "tls")) tls["tls" + rest] = value;
  route.serves_https = take_traefik_section(router, "tls");
  TRY(const bool passes_tls, take_traefik_flag(tls, "tls.passthrough"));
  std::string rule = lower(take_traefik_option(router, "rule"));
  std::ranges::replace(rule, '"', '`');
  const std::vector<std::string> parts = split(rule, '`');
  if (parts.size() != 3 || parts[0] != "hostsni(" || parts[2] != ")" ||
      (parts[1] != "*" && (!route.serves_https || parts[1].contains('*'))))
    return fail(Code::kInvalid, "the rule must be HostSNI(`*`), or name one host with tls");
  if (parts[1] != "*") {
    TRY(route.matches.front().host, parse_route_host(parts[1]));
  }
  if (route.serves_https)
    route.warnings.emplace_back("its clients must start with the TLS handshake, unlike those of PostgreSQL");
  if (route.serves_https && !passes_tls) {
    if (parts[1] == "*")
      return fail(Code::kInvalid, "the proxy has no default certificate: name a host in HostSNI");
    TRYV(apply_router_tls(std::move(tls), context, route));
  }
  const std::string service = referenced_name(take_traefik_option(router, "service"));
  TRYV(check_no_traefik_options(router));
  return apply_tcp_service(service, source, labels, context.instance, route);
}

std::vector<HttpRoute> parse_tcp_routes(const RouteSource& source, const TraefikLabels& labels,
                                        const TraefikContext& context) {
  const TraefikInstance& instance = context.instance;
  std::vector<HttpRoute> routes;
  if (!check_provider(source, instance)) return routes;
  for (auto& [name, router] : tcp_sections(source.labels, kTcpRouterPrefix)) {
    if (name.size() > kMaxTcpRouterNameBytes || !router.contains("rule")) continue;
    std::vector<std::string> names = split_label_list(lower(take_traefik_option(router, "entrypoints")));
    std::erase(names, "");
    if (names.empty()) names = instance.default_entry_points();
    HttpRoute route = new_route(source, kTcpRouterPrefix + name);
    route.is_tcp = true;
    route.matches = {{.kind = PathMatch::kPrefix}};
    if (const auto applied = apply_tcp_router(router, source, labels, context, route); !applied)
      route.error = "TCP router " + quote_label_text(name) + ": " + applied.error().message;
    for (const auto& [entry_name, point] : instance.entry_points())
      if (point.served && point.served->is_further() && std::ranges::count(names, entry_name) > 0)
        instance.set_entry_port(routes.emplace_back(route), point.served->port);
  }
  return routes;
}

bool has_ignored_routers(const RouteSource& source, const std::vector<HttpRoute>& routes) {
  return !tcp_sections(source.labels, "traefik.udp.routers.").empty() ||
         std::ranges::any_of(tcp_sections(source.labels, kTcpRouterPrefix), [&routes](const auto& router) {
           return std::ranges::count(routes, kTcpRouterPrefix + router.first, &HttpRoute::label) == 0;
         });
}

static void warn_of_shared_tcp_names(std::vector<HttpRoute>& routes) {
  std::map<std::string, std::map<std::string, std::string>> sites;  // by label and source
  for (const HttpRoute& route : routes)
    if (route.is_tcp) sites[route.label][route.source_id] += describe_route(route);
  for (HttpRoute& route : routes) {
    if (!route.is_tcp) continue;
    const auto& by_source = sites.at(route.label);
    if (std::ranges::any_of(by_source,
                            [&](const auto& other) { return other.second != by_source.at(route.source_id); }))
      route.warnings.emplace_back(
          "another TCP router has the same name, so Traefik serves neither while both run");
  }
}

static bool router_names_entry_points(const HttpRoute& route, std::span<const RouteSource> sources,
                                      const TraefikOptions& options) {
  const auto source = std::ranges::find(sources, route.source_id, &RouteSource::id);
  if (source == sources.end()) return options.contains(stored_router_key(route.label) + ".entrypoints");
  return std::ranges::any_of(source->labels, [&route](const auto& label) {
    return lower(label.first) == route.label + ".entrypoints";
  });
}

// In Traefik, the hosts of HTTPS routers do not reach a TCP router for any server name.
static void exclude_https_hosts(std::span<const HttpRoute> routes, HttpRoute& tcp) {
  for (const HttpRoute& route : routes) {
    if (route.is_tcp || route.entry_port != tcp.entry_port || !route.serves_https) continue;
    for (const RouteMatch& match : route.matches) {
      const std::string host = describe_host(match);
      if (host == "*") continue;
      std::string pattern = host.starts_with('~')   ? host.substr(1)
                            : host.starts_with('*') ? regex_literal(host.substr(1)) + "$"
                                                    : "^" + regex_literal(host) + "$";
      tcp.matches.front().conditions.push_back({.value = std::move(pattern), .is_negated = true});
    }
  }
}

void settle_tcp_ports(std::span<const RouteSource> sources, const TraefikOptions& options,
                      std::vector<HttpRoute>& routes) {
  warn_of_shared_tcp_names(routes);
  // An unsupported router comes first, because it may keep clients from the others.
  std::map<uint16_t, HttpRoute> owners;
  for (const HttpRoute& route : routes)
    if (route.is_tcp && (!owners.contains(route.entry_port) || !route.error.empty()))
      owners[route.entry_port] = route;
  if (owners.empty()) return;
  for (HttpRoute& route : routes)
    if (route.is_tcp && route.serves_https && route.matches.front().host.empty())
      exclude_https_hosts(routes, route);

  // An HTTP router that names no entry points is on all of them, which is no fault.
  std::set<std::pair<std::string, std::string>> served_elsewhere;
  for (const HttpRoute& route : routes)
    if (!owners.contains(route.entry_port)) served_elsewhere.emplace(route.source_id, route.label);
  std::set<uint16_t> http_ports;
  for (const HttpRoute& route : routes)
    if (!route.is_tcp) http_ports.insert(route.entry_port);
  std::erase_if(routes, [&](const HttpRoute& route) {
    return owners.contains(route.entry_port) && served_elsewhere.contains({route.source_id, route.label}) &&
           !router_names_entry_points(route, sources, options);
  });

  for (HttpRoute& route : routes) {
    if (!owners.contains(route.entry_port) || !route.error.empty()) continue;
    const HttpRoute& owner = owners.at(route.entry_port);
    const bool uses_tls = route.is_tcp && route.serves_https;
    if (uses_tls && http_ports.contains(route.entry_port))
      route.warnings.emplace_back("the HTTP routers of its entry point are not served there");
    // Server names can share a port, and so can the same router of several sources.
    const bool is_same_kind = route.serves_https == owner.serves_https &&
                              (route.tls == RouteTls::kOff) == (owner.tls == RouteTls::kOff);
    if (owner.error.empty() && is_same_kind && (uses_tls || route.label == owner.label)) continue;
    route.error =
        fmt::format("port {} belongs to {} of {}", route.entry_port, owner.label, owner.source_name);
    route.has_servers = false;
    route.matches.clear();
  }
}

}  // namespace panal
