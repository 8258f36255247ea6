#include "agent/http_ingress/routed_ports.h"

#include "model/ingress_report.h"
#include "swarm/http_ingress/upstreams.h"

namespace panal {

// The backend of an authentication service has no matches.
static bool forwards_to_servers(const HttpRoute& route) {
  const bool is_taken = !route.matches.empty() && std::ranges::all_of(route.matches, &RouteMatch::is_taken);
  return route.error.empty() && !route.network_id.empty() && route.network_id != kHostRouteNetwork &&
         (!is_taken || !route.balanced_by.empty());
}

// Returns the sites of each standalone container, by its ID.
static std::map<std::string, std::map<std::string, uint16_t>> collect_container_sites(
    std::span<const HttpRoute> backends, const std::map<std::string, std::string>& container_sources) {
  std::multimap<std::string_view, std::string_view> containers;  // by source
  for (const auto& [container_id, source_id] : container_sources) containers.emplace(source_id, container_id);
  std::map<std::string, std::map<std::string, uint16_t>> sites;
  for (const HttpRoute& route : backends) {
    if (!forwards_to_servers(route)) continue;
    for (auto [it, end] = containers.equal_range(route.source_id); it != end; ++it)
      for (const RouteMatch& match : route.matches) {
        const RouteReport site{.host = describe_host(match),
                               .path = match.path,
                               .label = route.label,
                               .port = route.entry_port,
                               .is_tcp = route.is_tcp};
        sites[std::string(it->second)][describe_site(site)] = route.port;
      }
  }
  return sites;
}

void RoutedPorts::update(std::span<const HttpRoute> backends,
                         const std::map<std::string, std::string>& container_sources) {
  std::map<std::string, std::set<uint16_t>> ports;
  std::set<std::string> external_sources, external;
  for (const HttpRoute& route : backends) {
    if (forwards_to_servers(route)) ports[route.source_id].insert(route.port);
    if (route.error.empty() && is_external(route)) external_sources.insert(route.source_id);
  }
  for (const auto& [container_id, source_id] : container_sources) {
    if (const auto source = ports.find(source_id); source != ports.end())
      ports[container_id] = source->second;
    if (external_sources.contains(source_id)) external.insert(container_id);
  }
  auto sites = collect_container_sites(backends, container_sources);
  if (ports == ports_ && sites == sites_ && external == external_) return;
  sites_ = std::move(sites);
  ports_ = std::move(ports);
  external_ = std::move(external);
  changed.emit();
}

std::set<uint16_t> RoutedPorts::of(const std::string& id, const ContainerConfig& config) const {
  const auto found = ports_.find(id);
  if (found == ports_.end()) return {};
  std::set<uint16_t> ports = found->second;
  if (ports.erase(0) == 0) return ports;
  if (const uint16_t exposed = only_exposed_port(config); exposed != 0) ports.insert(exposed);
  return ports;
}

std::map<std::string, uint16_t> RoutedPorts::sites_of(const std::string& container_id,
                                                      const ContainerConfig& config) const {
  const auto found = sites_.find(container_id);
  if (found == sites_.end()) return {};
  std::map<std::string, uint16_t> sites = found->second;
  for (auto& [site, port] : sites)
    if (port == 0) port = only_exposed_port(config);
  return sites;
}

}  // namespace panal
