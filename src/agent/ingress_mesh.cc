#include "agent/ingress_mesh.h"

#include <algorithm>

#include "base/log.h"
#include "network/ipv4.h"
#include "swarm/allocator/ipv6_pool.h"
#include "swarm/local_ports.h"
#include "swarm/mesh_service.h"
#include "swarm/spec/closed_ports.h"

namespace panal {

Task<Result<>> IngressMesh::apply(const Assignments& assignments) {
  const std::optional<Placement> placement = find_placement(assignments);
  // The mesh is torn down if the ingress network has been removed, which leaves the subnet empty, or if this
  // node has another subnet or address in it.
  const bool ingress_was_replaced = assignments.mesh_subnet.empty() || (placement && placement != placement_);
  if (is_ready() && ingress_was_replaced) {
    co_await remove();
    // Retiring the old ingress network frees its name, while its local containers keep using it.
    for (const auto& [id, network] : std::map(networks_.all()))
      if (network.ingress) networks_.retire_cluster_network(id);
  }
  if (!placement) co_return Result<>{};

  MeshTable table = make_table(assignments);
  // The node has an address, but the leader has not allocated its mesh index yet.
  if (table.self.mesh_address.empty()) co_return Result<>{};
  add_published_ports(assignments, table);
  HostPortSet local;
  if (has_local_ports(assignments, tables_.node_id))
    for (const MeshPort& port : table.ports) local.emplace(port.protocol, port.published);
  // A port is closed before the mesh serves it, and until it no longer does.
  HostPortSet old_and_new = local_ports_;
  old_and_new.insert(local.begin(), local.end());
  if (!local.empty()) CO_TRYV(co_await set_local_ports(std::move(old_and_new)));

  if (!is_ready()) {
    CO_TRY(preexisted_, co_await networks_.kernel().ensure_mesh(table));
    placement_ = placement;
  }
  if (tables_.keeps_kernel_routes() && preexisted_) co_return Result<>{};
  CO_TRYV(co_await networks_.kernel().set_mesh(table));
  co_return co_await set_local_ports(std::move(local));
}

Task<Result<>> IngressMesh::set_local_ports(HostPortSet ports) {
  local_ports_ = ports;
  return filters_.set_local_ports(PacketFilters::PortOwner::kMesh, std::move(ports));
}

Task<void> IngressMesh::remove() {
  networks_.mesh_ports().reconcile({});
  if (!std::exchange(placement_, std::nullopt)) co_return;
  auto removed = co_await networks_.kernel().remove_mesh();
  if (removed) removed = co_await set_local_ports({});
  if (!removed) log::warn("failed to remove the routing mesh", {{"error", removed.error().message}});
}

// Returns the ingress network's subnet and this node's address in it, or nullopt if the node has none. An
// address that is left over from an earlier ingress network does not count.
std::optional<IngressMesh::Placement> IngressMesh::find_placement(const Assignments& assignments) const {
  const auto subnet = parse_cidr(assignments.mesh_subnet);
  for (const auto& node : assignments.mesh_nodes) {
    if (node.meta.id != tables_.node_id) continue;
    if (const auto ip = parse_ip4(node.mesh_address); ip && subnet && subnet->contains(*ip))
      return Placement{assignments.mesh_subnet, node.mesh_address};
  }
  return std::nullopt;
}

// Returns the mesh's nodes, tasks and subnets, without the ports. `self` stays empty until the leader has
// allocated this node's mesh index and address.
MeshTable IngressMesh::make_table(const Assignments& assignments) const {
  MeshTable table;
  table.subnet = assignments.mesh_subnet;
  table.port = tables_.data_port;
  const auto mtu_for = [&](int path_mtu) {
    return mesh_mtu(assignments.mesh_mtu, tables_.vxlan_source(), path_mtu);
  };
  table.mtu = mtu_for(tables_.device_mtu).link;
  for (const auto& node : assignments.mesh_nodes) {
    // Skip a node to which the leader has not allocated a mesh index and address yet.
    if (node.mesh_index == 0 || node.mesh_address.empty()) continue;
    if (node.meta.id == tables_.node_id)
      table.self = {node.mesh_index, node.mesh_address, tables_.data_address};
    else if (!node.address.empty())
      table.nodes.push_back({node.mesh_index, node.mesh_address, data_address(node),
                             mtu_for(tables_.path_mtu(node.meta.id)).route});
  }

  for (const MeshRow& row : assignments.mesh_rows)
    table.tasks.push_back({row.address, row.node_index, row.node_id == tables_.node_id});
  for (const NetworkTable& overlay : assignments.networks) {
    if (!spans_nodes(overlay.network) || overlay.network.network.ingress) continue;
    for (const auto& pool : overlay.network.network.pools) table.overlay_subnets.push_back(pool.subnet);
  }
  if (const auto egress = networks_.find(kEgressBridge))
    for (const auto& pool : (*egress)->pools) table.overlay_subnets.push_back(pool.subnet);
  return table;
}

// Adds the services' virtual IPs and published ports to the table, each port with its serving endpoints. It
// reserves the ports on the host, and skips those that a process or a container already uses. A node
// with closed ports has none, which does not affect the connections that other nodes forward to its tasks.
void IngressMesh::add_published_ports(const Assignments& assignments, MeshTable& table) {
  const bool is_closed = std::ranges::any_of(assignments.mesh_nodes, [this](const Node& node) {
    return node.meta.id == tables_.node_id && wants_closed_ports(node);
  });
  const auto is_published = [is_closed](const PortConfig& port) {
    return !is_closed && port.mode == PublishMode::kIngress && port.published != 0;
  };
  MeshPorts& host_ports = networks_.mesh_ports();
  std::set<MeshPorts::Key> published, loopback;
  std::map<MeshPorts::Key, std::string> names;
  for (const auto& service : assignments.mesh_services)
    for (const PortConfig& port : mesh_service_ports(service)) {
      if (!is_published(port)) continue;
      const MeshPorts::Key key(port.protocol, port.published);
      published.insert(key);
      names[key] = service.spec.name;
      if (is_loopback_port(port)) loopback.insert(key);
    }
  host_ports.reconcile(published, loopback);
  host_ports.set_service_names(std::move(names));

  for (const auto& service : assignments.mesh_services) {
    for (const auto& vip : service.vips) table.vips.push_back(vip.address.substr(0, vip.address.find('/')));
    const auto endpoints = tables_.serving_endpoints(assignments.mesh_rows, service.meta.id);
    // Any endpoint may get a connection, so the kernel forwards IPv6 only if all of them listen on it.
    const bool serves_ipv6 = !endpoints.empty() && std::ranges::all_of(endpoints, &MeshRow::ipv6);

    for (const PortConfig& port : mesh_service_ports(service)) {
      if (!is_published(port)) continue;
      const MeshPorts::Key key(port.protocol, port.published);
      const MeshPorts::Conflict conflict = host_ports.conflict(key);
      if (conflict == MeshPorts::Conflict::kProcess || conflict == MeshPorts::Conflict::kContainer) continue;
      if (conflict == MeshPorts::Conflict::kLoopbackProcess && loopback.contains(key)) continue;

      MeshPort mesh_port{static_cast<uint16_t>(port.published), port.protocol, {}};
      for (const MeshRow* row : endpoints)
        mesh_port.targets.push_back({row->address, static_cast<uint16_t>(port.target)});
      mesh_port.is_loopback = loopback.contains(key);
      mesh_port.ipv6 = serves_ipv6 && !mesh_port.is_loopback && !host_ports.lacks_ipv6_binding(key);
      // A host process that listens only on loopback keeps that traffic, and the mesh gets the rest.
      mesh_port.skips_loopback = conflict == MeshPorts::Conflict::kLoopbackProcess;
      table.ports.push_back(std::move(mesh_port));
    }
  }
}

}  // namespace panal
