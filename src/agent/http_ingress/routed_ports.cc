#include "agent/http_ingress/routed_ports.h"

#include "swarm/http_ingress/upstreams.h"

namespace panal {

// The backend of an authentication service has no matches.
static bool forwards_to_servers(const HttpRoute& route) {
  const bool is_taken = !route.matches.empty() && std::ranges::all_of(route.matches, &RouteMatch::is_taken);
  return route.error.empty() && !route.network_id.empty() && route.network_id != kHostRouteNetwork &&
         (!is_taken || !route.balanced_by.empty());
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
  if (ports == ports_ && external == external_) return;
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

}  // namespace panal
