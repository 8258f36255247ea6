#include "node/roster.h"

#include <algorithm>

#include "base/host_port.h"
#include "network/tunnel_address.h"

namespace panal {

bool SwarmRoster::update(const Assignments& assignments) {
  std::set<std::string> nodes, managers;
  for (const auto& node : assignments.mesh_nodes) nodes.insert(node.meta.id);
  for (const auto& [id, address] : assignments.managers) managers.insert(id);
  if (nodes == nodes_ && managers == managers_) return false;
  nodes_ = std::move(nodes);
  managers_ = std::move(managers);
  return true;
}

// Returns true if the current leader is in this manager's store. A lagging manager may have a leader that it
// learns about only from the log.
static bool has_known_leader(const Manager& manager, raft::Id leader) {
  return !manager.store().indexes.nodes_by_raft_id(std::to_string(leader)).empty();
}

// Returns true if the peer may be a member of the newest Raft configuration, judging by its address. The Raft
// configuration can be ahead of the store. A node that was promoted again votes before this manager applies
// the promotion, and its vote may be needed to commit it.
static bool is_raft_peer(Manager& manager, const Peer& peer) {
  return std::ranges::any_of(manager.replica().newest_configuration(), [&](const raft::Server& server) {
    // The configuration has outer addresses, so a caller in the tunnel may be any member that the store
    // lacks.
    if (is_tunnel_address(peer.address)) {
      const auto& nodes = manager.store().indexes.nodes_by_raft_id(std::to_string(server.id));
      return nodes.empty() || nodes.contains(peer.node_id);
    }
    const std::string* reported = manager.reported_address(server.id);
    const auto endpoint = parse_host_port(reported ? *reported : server.address, 0);
    return endpoint && endpoint->host == peer.address;
  });
}

// A demoted node counts as a manager until the leader has removed it from the Raft group.
std::string SwarmRoster::role_of(const Peer& peer, const std::string& method) const {
  const bool has_manager_certificate = peer.role == "manager";
  const ManagerPtr& manager = *manager_;
  // This also applies while the store is empty, because filling it may require an election.
  const bool is_raft_call = manager && has_manager_certificate && method.starts_with("/panal.Raft/");
  // Without a leader that it knows, this manager cannot tell who the members are, and trusts the certificate.
  if (is_raft_call &&
      (is_raft_peer(*manager, peer) || !has_known_leader(*manager, manager->replica().leader_id())))
    return "manager";
  // A store without a cluster ID is still empty.
  if (manager && !manager->store().cluster.meta.id.empty()) {
    const Node* node = manager->store().node(peer.node_id);
    const bool is_manager = node && (node->spec.role == NodeRole::kManager || node->raft_id != 0);
    if (has_manager_certificate && is_manager) return "manager";
    return node ? "worker" : "";
  }
  // Without a store, the last assignments decide. Before the first ones, the certificate does.
  if (nodes_.empty()) return peer.role;
  if (has_manager_certificate && managers_.contains(peer.node_id)) return "manager";
  return nodes_.contains(peer.node_id) || managers_.contains(peer.node_id) ? "worker" : "";
}

bool SwarmRoster::accepts_expired_certificates() const {
  const ManagerPtr& manager = *manager_;
  return manager && manager->replica().leader_id() == 0;
}

}  // namespace panal
