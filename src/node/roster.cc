#include "node/roster.h"

#include <algorithm>

#include "base/host_port.h"

namespace panal {

bool SwarmRoster::take(const Assignments& told) {
  std::set<std::string> nodes, managers;
  for (const auto& node : told.mesh_nodes) nodes.insert(node.meta.id);
  for (const auto& [id, address] : told.managers) managers.insert(id);
  if (nodes == nodes_ && managers == managers_) return false;
  nodes_ = std::move(nodes);
  managers_ = std::move(managers);
  return true;
}

void SwarmRoster::forget() {
  nodes_.clear();
  managers_.clear();
}

// Whether this manager has a leader that its tables know. One that lags behind may be led by a manager of
// whom it will only hear by the log.
static bool is_led(const Manager& manager, raft::Id leader) {
  return !manager.store().by.raft_nodes(std::to_string(leader)).empty();
}

// The Raft group is ahead of the tables: who was promoted again has its vote before this manager can apply
// the row that says so, and may be needed for that.
static bool votes(Manager& manager, const Peer& peer) {
  return std::ranges::any_of(manager.replica().newest_configuration(), [&](const raft::Server& server) {
    const auto at = parse_host_port(server.address, 0);
    return at && at->host == peer.address;
  });
}

// Who is demoted manages until its place among the managers is given up, which the leader sees to.
std::string SwarmRoster::role_of(const Peer& peer, const std::string& method) const {
  const bool may_manage = peer.role == "manager";
  const ManagerPtr manager = manager_();
  // Also before this manager has read any tables: it may have to elect a leader for that.
  const bool of_raft = manager && may_manage && method.starts_with("/panal.Raft/");
  if (of_raft && (votes(*manager, peer) || !is_led(*manager, manager->replica().leader_id())))
    return "manager";
  if (manager && !manager->store().cluster.meta.id.empty()) {
    const Node* node = manager->store().node(peer.node_id);
    const bool manages = node && (node->spec.role == NodeRole::kManager || node->raft_id != 0);
    if (may_manage && manages) return "manager";
    return node ? "worker" : "";
  }
  if (nodes_.empty()) return peer.role;
  if (may_manage && managers_.contains(peer.node_id)) return "manager";
  return nodes_.contains(peer.node_id) || managers_.contains(peer.node_id) ? "worker" : "";
}

bool SwarmRoster::forgives_ended() const {
  const ManagerPtr manager = manager_();
  return manager && manager->replica().leader_id() == 0;
}

}  // namespace panal
