#include "swarm/http_ingress/traefik_tcp.h"

#include <fmt/core.h>

#include "base/text.h"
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

static Result<> apply_tcp_router(TraefikOptions router, const RouteSource& source,
                                 const TraefikLabels& labels, const TraefikInstance& instance,
                                 HttpRoute& route) {
  if (!labels.error.empty()) return fail(Code::kInvalid, labels.error);
  std::string rule = lower(take_traefik_option(router, "rule"));
  std::ranges::replace(rule, '"', '`');
  const std::vector<std::string> parts = split(rule, '`');
  if (parts.size() != 3 || parts[0] != "hostsni(" || parts[2] != ")" ||
      (parts[1] != "*" && (!route.serves_https || parts[1].contains('*'))))
    return fail(Code::kInvalid, "the rule must be HostSNI(`*`), or name one host with tls.passthrough");
  if (parts[1] != "*") {
    TRY(route.matches.front().host, parse_route_host(parts[1]));
  }
  const std::string service = referenced_name(take_traefik_option(router, "service"));
  TRYV(check_no_traefik_options(router));
  return apply_tcp_service(service, source, labels, instance, route);
}

std::vector<HttpRoute> parse_tcp_routes(const RouteSource& source, const TraefikLabels& labels,
                                        const TraefikInstance& instance) {
  std::vector<HttpRoute> routes;
  if (!check_provider(source, instance)) return routes;
  for (auto& [name, router] : tcp_sections(source.labels, kTcpRouterPrefix)) {
    const bool passes_tls = parse_bool(traefik_option(router, "tls.passthrough")).value_or(false);
    if (take_traefik_section(router, "tls") != passes_tls || name.size() > kMaxTcpRouterNameBytes ||
        !router.contains("rule"))
      continue;
    std::vector<std::string> names = split_label_list(lower(take_traefik_option(router, "entrypoints")));
    std::erase(names, "");
    if (names.empty()) names = instance.default_entry_points();
    HttpRoute route = new_route(source, kTcpRouterPrefix + name);
    route.is_tcp = true;
    route.serves_https = passes_tls;
    route.matches = {{.kind = PathMatch::kPrefix}};
    if (const auto applied = apply_tcp_router(router, source, labels, instance, route); !applied)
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

void settle_tcp_ports(std::vector<HttpRoute>& routes) {
  // An unsupported router comes first, because it may keep clients from the others.
  std::map<uint16_t, HttpRoute> owners;
  for (const HttpRoute& route : routes)
    if (route.is_tcp && (!owners.contains(route.entry_port) || !route.error.empty()))
      owners[route.entry_port] = route;
  if (owners.empty()) return;

  // An HTTP router that names no entry points is on all of them, which is no fault.
  std::set<std::pair<std::string, std::string>> served_elsewhere;
  for (const HttpRoute& route : routes)
    if (!owners.contains(route.entry_port)) served_elsewhere.emplace(route.source_id, route.label);
  std::set<uint16_t> http_ports;
  for (const HttpRoute& route : routes)
    if (!route.is_tcp) http_ports.insert(route.entry_port);
  std::erase_if(routes, [&](const HttpRoute& route) {
    return owners.contains(route.entry_port) && served_elsewhere.contains({route.source_id, route.label});
  });

  for (HttpRoute& route : routes) {
    if (!owners.contains(route.entry_port) || !route.error.empty()) continue;
    const HttpRoute& owner = owners.at(route.entry_port);
    const bool passes_tls = route.is_tcp && route.serves_https;
    if (passes_tls && http_ports.contains(route.entry_port))
      route.warnings.emplace_back("the HTTP routers of its entry point are not served there");
    // Server names can share a port, and so can the same router of several sources.
    if (owner.error.empty() &&
        (passes_tls ? owner.serves_https : route.label == owner.label && !owner.serves_https))
      continue;
    route.error =
        fmt::format("port {} belongs to {} of {}", route.entry_port, owner.label, owner.source_name);
    route.has_servers = false;
    route.matches.clear();
  }
}

}  // namespace panal
