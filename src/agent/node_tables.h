// What this node knows about the swarm's networks: its own addresses, the latest assignments, and the state
// of its paths to other nodes. The components that configure the kernel all read it. ClusterNetworks writes
// the assignments, and ReachabilityMonitor the state of the paths.
#pragma once
#include "io/event.h"
#include "model/swarm_ports.h"
#include "network/overlay_mtu.h"
#include "swarm/assignments.h"

namespace panal {

struct NodeTables {
  std::string node_id;
  std::string data_address;  // The local address from which this node sends VXLAN packets.
  uint16_t data_port = kDataPort;

  Assignments assignments;
  uint64_t version = 0;  // Incremented whenever `assignments` is replaced.
  Event changed;         // Notified when `assignments` is replaced, and again when its networks are applied.
  // The networks in `assignments` that the leader no longer sends, but that still have local containers.
  std::set<std::string> outdated_networks;

  // Load balancing, DNS responses and the HTTP ingress avoid the tasks on these nodes. The set includes the
  // nodes that have not responded yet.
  std::set<std::string> unreachable_nodes;
  bool has_seen_unreachable_endpoint = false;  // A serving node has been unreachable since the agent started.
  int device_mtu = 1500;                       // Of the interface that has the data address.
  std::map<std::string, int> path_mtus;        // By node ID, for the paths that carry less than the device.
  bool has_path_mtus = false;                  // The first measurements have finished.
  // The other nodes have had time to announce their MTUs, so an earlier daemon's limits may be removed.
  bool may_lift_mtus = false;

  VxlanSource vxlan_source() const { return {data_address, device_mtu}; }
  int path_mtu(const std::string& node) const {
    const auto it = path_mtus.find(node);
    return it == path_mtus.end() ? device_mtu : it->second;
  }

  // Returns true while the load balancing that an earlier daemon left in the kernel must stay as it is. Saved
  // tables may be older than it, so they are applied only to what the kernel lacks, as after a reboot. That
  // ends once a node with a serving endpoint is unreachable, because that node may be the only manager.
  bool keeps_kernel_routes() const { return !assignments.is_from_leader() && !has_seen_unreachable_endpoint; }

  // Returns null if the network is not assigned to this node.
  const NetworkTable* find(const std::string& network_id) const {
    for (const NetworkTable& table : assignments.networks)
      if (table.network.meta.id == network_id) return &table;
    return nullptr;
  }

  // Returns the service's serving endpoints on reachable nodes, or all of them if none is reachable.
  template <class Row>
  std::vector<const Row*> serving_endpoints(const std::vector<Row>& rows,
                                            const std::string& service_id) const {
    std::vector<const Row*> reachable;
    std::vector<const Row*> unreachable;
    for (const Row& row : rows)
      if (row.serving && row.service_id == service_id)
        (unreachable_nodes.contains(row.node_id) ? unreachable : reachable).push_back(&row);
    return reachable.empty() ? unreachable : reachable;
  }
};

}  // namespace panal
