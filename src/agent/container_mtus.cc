#include "agent/container_mtus.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

// Returns the MTUs for the containers' interfaces on this network, or nullopt for a node-local network.
std::optional<ContainerMtus::Plan> ContainerMtus::make_plan(const NetworkTable& table) const {
  if (!spans_nodes(table.network)) return std::nullopt;
  const Network& network = table.network.network;
  int path_mtu = tables_.device_mtu;
  // Any node may receive a connection to a published port, so all paths limit the tasks of the mesh. Their
  // links stay as they are, and the kernel ignores a route MTU that is not below the link's.
  if (network.ingress) {
    for (const auto& [id, mtu] : tables_.path_mtus) path_mtu = std::min(path_mtu, mtu);
    const OverlayMtu mtu = mesh_mtu(tables_.assignments.mesh_mtu, tables_.vxlan_source(), path_mtu);
    return Plan{.route_mtu = mtu.route != 0 ? mtu.route : mtu.link,
                .is_default = mtu.route == 0 && mtu.link >= OverlayOptions{}.mtu};
  }

  // On another overlay, only the paths to the nodes with an endpoint on it count.
  if (!tables_.path_mtus.empty())
    for (const EndpointRow& row : table.rows) path_mtu = std::min(path_mtu, tables_.path_mtu(row.node_id));
  const OverlayOptions options = parse_overlay_options(network.options).value_or(OverlayOptions{});
  const auto families = network.enable_ipv6 ? OverlayFamilies::kDualStack : OverlayFamilies::kIpv4;
  const OverlayMtu mtu = overlay_mtu(options, families, tables_.vxlan_source(), path_mtu);
  // The other end of the veth pair keeps the MTU of the options.
  const int link = std::min(mtu.link, options.mtu);
  return Plan{.link_mtu = link, .route_mtu = mtu.route, .is_default = link == options.mtu && mtu.route == 0};
}

InterfaceMtu ContainerMtus::interface_of(const NetworkMember& member, const Plan& plan) const {
  return {.ns_path = networks_.namespace_path(member.container_id),
          .address = member.address_cidr.substr(0, member.address_cidr.find('/')),
          .link_mtu = plan.link_mtu,
          .route_mtu = plan.route_mtu};
}

// Limits are set again each time, because connecting a network replaces a container's default route.
Task<void> ContainerMtus::apply_all() {
  const auto lock = co_await mutex_.lock(loop_);
  if (!tables_.has_path_mtus) co_return;
  std::vector<InterfaceMtu> interfaces;
  std::set<std::string> default_networks;
  for (const NetworkTable& table : tables_.assignments.networks) {
    const std::string& id = table.network.meta.id;
    const auto plan = make_plan(table);
    // A default plan would lift an earlier daemon's limit, so it waits until the other nodes have had time to
    // announce their MTUs.
    if (!plan || (plan->is_default && !tables_.may_lift_mtus)) continue;
    if (plan->is_default) default_networks.insert(id);
    // The default values are written only once, to lift an earlier limit.
    if (plan->is_default && default_networks_.contains(id)) continue;
    for (const auto& [container_id, member] : networks_.members(id))
      interfaces.push_back(interface_of(member, *plan));
  }
  default_networks_ = std::move(default_networks);
  co_await set(std::move(interfaces));
}

Task<void> ContainerMtus::apply(std::string container_id) {
  const auto lock = co_await mutex_.lock(loop_);
  std::vector<InterfaceMtu> interfaces;
  for (const NetworkTable& table : tables_.assignments.networks) {
    const auto& members = networks_.members(table.network.meta.id);
    const auto member = members.find(container_id);
    if (member == members.end()) continue;
    const auto plan = make_plan(table);
    if (!plan || plan->is_default) continue;
    // This container gets a limit, so apply_all() must write the default values again if they return.
    default_networks_.erase(table.network.meta.id);
    interfaces.push_back(interface_of(member->second, *plan));
  }
  co_await set(std::move(interfaces));
}

Task<void> ContainerMtus::set(std::vector<InterfaceMtu> interfaces) {
  if (interfaces.empty()) co_return;
  if (const auto applied = co_await kernel_.set(std::move(interfaces)); !applied)
    log::warn("failed to set the MTU of a container", {{"error", applied.error().message}});
}

}  // namespace panal
