// A roaming node offers the swarm's published ports and routes only to itself and its containers, because the
// networks that it visits are not its owner's. The node label panal.publish overrides that.
#pragma once
#include <algorithm>

#include "swarm/assignments.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/spec/closed_ports.h"
#include "swarm/spec/roaming_label.h"

namespace panal {

// Without the tunnel, a node cannot take the swarm along, so a battery alone is no sign of roaming. Neither
// is it on a node that is meant to hold the floating address.
inline bool has_local_ports(const Node& node, bool uses_tunnel) {
  const Labels& labels = node.spec.labels;
  if (labels.contains(kPublishLabel)) return false;
  const auto floating = labels.find(kFloatingAddressLabel);
  const bool is_stationary = floating != labels.end() && floating->second == "yes";
  return has_roaming_label(node) || (uses_tunnel && node.description.has_battery && !is_stationary);
}

inline bool has_local_ports(const Assignments& assignments, const std::string& node_id) {
  return std::ranges::any_of(assignments.mesh_nodes, [&](const Node& node) {
    return node.meta.id == node_id && has_local_ports(node, assignments.transport.uses_tunnel());
  });
}

}  // namespace panal
