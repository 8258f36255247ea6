#include "agent/probe_targets.h"

#include "swarm/transport.h"

namespace panal {

using Trust = NeighborMonitor::Trust;

static std::set<std::string> serving_nodes(const Assignments& assignments) {
  std::set<std::string> nodes;
  for (const MeshRow& row : assignments.mesh_rows)
    if (row.serving) nodes.insert(row.node_id);
  for (const NetworkTable& table : assignments.networks)
    for (const EndpointRow& row : table.rows)
      if (row.serving) nodes.insert(row.node_id);
  return nodes;
}

// Returns the node's address in the ingress network, or nullopt if it has none or only one that is left over
// from an earlier ingress network.
static std::optional<Ip4> mesh_address(const Node& node, const std::optional<Cidr>& subnet) {
  const auto address = parse_ip4(node.mesh_address);
  return address && subnet && subnet->contains(*address) ? address : std::nullopt;
}

// In a small swarm, all nodes are idle targets. In a larger one, the nodes with serving tasks are, or none if
// those also exceed kMaxIdleTargets. This also updates their policies.
static void choose_idle_targets(ProbeTargets& targets, Trust idle_trust) {
  const bool is_small = targets.nodes.size() <= kMaxIdleTargets;
  for (const auto& [id, target] : targets.nodes) {
    if (is_small || target.is_serving) targets.idle_targets.insert(id);
    if (targets.idle_targets.size() > kMaxIdleTargets) return targets.idle_targets.clear();
  }
  for (const auto& id : targets.idle_targets) {
    NeighborMonitor::Policy& policy = targets.policies[id];
    policy.idle_interval =
        is_small && targets.nodes[id].is_serving ? kServingProbeInterval : kIdleProbeInterval;
    policy.remembers_failure = true;
    policy.trust = idle_trust;
  }
}

ProbeTargets choose_probe_targets(const NodeTables& tables, Trust idle_trust) {
  const Assignments& assignments = tables.assignments;
  ProbeTargets targets;
  const Node* self = find_mesh_node(assignments, tables.node_id);
  if (!self) return targets;
  targets.plan = {.data_address = tables.data_address, .port = tables.data_port};
  // Probe addresses need the node's mesh index, which is 0 until the leader has allocated one.
  if (self->mesh_index == 0) return targets;

  const auto subnet = parse_cidr(assignments.mesh_subnet);
  const auto own_mesh_address = mesh_address(*self, subnet);
  const Ip4 own_spare_address = spare_probe_address(self->mesh_index);
  const std::set<std::string> serving = serving_nodes(assignments);
  for (const Node& node : assignments.mesh_nodes) {
    if (&node == self || node.mesh_index == 0 || data_address(node).empty()) continue;
    const auto node_mesh_address = mesh_address(node, subnet);
    // A probe uses the routing mesh if both nodes have an address in it, and otherwise the spare VXLAN
    // device.
    ProbePacket packet{kSpareProbeVni, own_spare_address, spare_probe_address(node.mesh_index)};
    if (own_mesh_address && node_mesh_address) packet = {kMeshVni, *own_mesh_address, *node_mesh_address};
    // The plan also covers the nodes that are down, so that it does not change with their state.
    if (packet.vni == kMeshVni)
      targets.plan.uses_mesh = true;
    else if (targets.plan.spare_address.empty())
      targets.plan.spare_address = format_ip4(own_spare_address);

    const std::string& id = node.meta.id;
    const bool is_serving = serving.contains(id);
    // A node that is down matters only while the tables still send connections to it.
    if (node.state == NodeState::kDown && !is_serving) continue;
    targets.nodes[id] = {data_address(node), packet, is_serving};
    targets.policies[id] = {.trust = Trust::kUntilMissed, .remembers_failure = is_serving};
    targets.by_probe_address[packet.destination] = id;
    targets.by_data_address[data_address(node)] = id;
  }
  choose_idle_targets(targets, idle_trust);
  return targets;
}

}  // namespace panal
