#include "swarm/http_ingress/proxy_ports.h"

#include <fmt/core.h>

#include "model/traefik_entry_points.h"
#include "swarm/http_ingress/panal_labels.h"

namespace panal {

static std::map<std::string, EntryPointAddress> published_entry_points(const IngressSettings& settings) {
  if (!settings.traefik_labels) return {};
  auto served = served_entry_points(settings.traefik_options);
  std::erase_if(served, [](const auto& entry) { return !entry.second.is_published; });
  return served;
}

ProxyPorts desired_proxy_ports(std::span<const HttpRoute> routes, const IngressSettings& settings,
                               const ProxyPorts& published) {
  std::set<uint16_t> used;
  for (const ProxyPort& port : published) used.insert(port.port);
  bool needs_web_ports = false;
  for (const HttpRoute& route : routes) {
    if (!rejects_all(route)) used.insert(route.entry_port);
    needs_web_ports |= is_http_route_label(route.label);
  }

  const auto entry_points = published_entry_points(settings);
  std::map<uint16_t, std::set<std::string>> ips_by_port;
  std::set<std::string> web_ips;
  for (const auto& [name, address] : entry_points) {
    if (!address.is_further() || used.contains(address.port)) ips_by_port[address.port] = address.ips;
    if (address.is_further()) continue;
    web_ips = address.ips;
    needs_web_ports |= address.ips.empty();
  }
  // If only one of the two has an entry point, the other gets the same addresses.
  if (needs_web_ports || entry_points.empty()) ips_by_port.insert({{80, web_ips}, {443, web_ips}});

  ProxyPorts ports;
  for (const auto& [port, ips] : ips_by_port) {
    if (ips.empty()) ports.insert(ProxyPort{port});
    for (const std::string& ip : ips) ports.insert(ProxyPort{port, ip});
  }
  return ports;
}

Result<> check_listens_everywhere(const IngressSettings& settings, const IngressSettings& before,
                                  const std::string& obstacle) {
  auto earlier = published_entry_points(before);
  for (const auto& [name, address] : published_entry_points(settings))
    if (!address.ips.empty() && address != earlier[name])
      return fail(Code::kConflict, fmt::format("the entry point {0} is only on {1}, which does not work with "
                                               "{2}: run `panal ingress traefik on` "
                                               "with `--set entrypoints.{0}.address=:{3}` to open it on all "
                                               "addresses, or `--unset listen:{0}` to close it",
                                               name, *address.ips.begin(), obstacle, address.port));
  return {};
}

static bool may_receive_requests_of(const HttpRoute& route, const HttpRoute& other) {
  if (!other.has_servers || other.entry_port != route.entry_port ||
      (other.source_id == route.source_id && other.label == route.label))
    return false;
  for (const RouteMatch& own : route.matches)
    for (const RouteMatch& match : other.matches)
      if (intersect_matches(own, match)) return true;
  return false;
}

bool loops_through(const HttpRoute& route, uint16_t port, std::span<const HttpRoute> routes) {
  const auto sets_host = [](const Middleware& step) {
    const auto* headers = std::get_if<middleware::Headers>(&step);
    return headers && headers->request.contains("host");
  };
  if (route.is_tcp) return port != 80 && port != 443;  // Another TCP route may lead back.
  // Another host or path may have another route.
  if (route.matches.empty() || rewrites_path(route) || has_step<middleware::StripPrefix>(route) ||
      std::ranges::any_of(route.middlewares, sets_host))
    return false;
  const bool is_own_port =
      route.entry_port == 0 ? port == 80 || (port == 443 && route.serves_https) : port == route.entry_port;
  // Another scheme or client may have one, too.
  return is_own_port && std::ranges::none_of(routes, [&route](const HttpRoute& other) {
           return may_receive_requests_of(route, other);
         });
}

}  // namespace panal
