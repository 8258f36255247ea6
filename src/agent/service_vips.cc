#include "agent/service_vips.h"

namespace panal {

Task<Result<>> ServiceVips::apply_all() {
  const auto lock = co_await mutex_.lock(loop_);
  std::map<std::string, VipTable> by_namespace;
  for (const auto& id : overlay_containers()) by_namespace[networks_.namespace_path(id)] = make_table(id);
  co_return co_await networks_.kernel().set_vips(std::move(by_namespace));
}

Task<Result<>> ServiceVips::apply(std::string container_id) {
  const auto lock = co_await mutex_.lock(loop_);
  std::map<std::string, VipTable> by_namespace;
  by_namespace[networks_.namespace_path(container_id)] = make_table(container_id);
  co_return co_await networks_.kernel().set_vips(std::move(by_namespace));
}

std::set<std::string> ServiceVips::overlay_containers() const {
  std::set<std::string> containers;
  for (const auto& network_id : overlays_.ids())
    for (const auto& [container_id, member] : networks_.members(network_id)) containers.insert(container_id);
  return containers;
}

// Returns each virtual IP on the container's overlay networks, except the ingress network, with the addresses
// of the tasks that should receive its connections.
VipTable ServiceVips::make_table(const std::string& container_id) const {
  VipTable vips;
  for (const NetworkTable& table : tables_.assignments.networks) {
    if (table.network.network.ingress || !networks_.members(table.network.meta.id).contains(container_id))
      continue;
    for (const auto& [service_id, vip] : table.vips) {
      std::vector<std::string> addresses;
      for (const EndpointRow* row : tables_.serving_endpoints(table.rows, service_id))
        addresses.push_back(row->address);
      vips.services.emplace_back(vip, std::move(addresses));
    }
  }
  return vips;
}

}  // namespace panal
