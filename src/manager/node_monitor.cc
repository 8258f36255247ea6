// Tracks on the leader which nodes are connected. Each iteration checks only the nodes that may have changed,
// and the managers, whose reachability must be updated within seconds.
#include "manager/manager.h"
#include "swarm/orchestrator/service_update.h"

namespace panal {

static constexpr Duration kTimeoutScanInterval = 1s;

void Manager::on_nodes_changed(const std::set<std::string>& touched) {
  for (const auto& id : touched) {
    dirty_nodes_.insert(id);
    if (!sessions_.contains(id)) track_disconnected(id);
  }
}

// A disconnected node keeps routing with its old tables, so the leader waits for it until it is marked down.
void Manager::track_disconnected(const std::string& node_id) {
  const Node* n = store_.node(node_id);
  if (n && n->state == NodeState::kReady)
    acks_.mark_stale(node_id, store_.index);
  else
    acks_.remove(node_id);
}

// At the start of a term, the tables of every node are unknown.
void Manager::reset_node_tracking() {
  acks_ = {};
  broadcast_.due.reset();
  broadcast_.first_index.reset();
  for (const auto& [id, n] : store_.nodes) {
    dirty_nodes_.insert(id);
    if (n.state == NodeState::kReady || sessions_.contains(id)) acks_.mark_stale(id, store_.index);
  }
}

// A node that has left is down at once. A restarting node that stays away too long loses its single-replica
// tasks like any other node.
void Manager::update_absent_node(Node& n, WallTime wall) {
  if (departed_nodes_.contains(n.meta.id) && n.state != NodeState::kDown) {
    n.state = NodeState::kDown;
    n.message = "left the swarm";
  }
  if (n.restart_grace_until == WallTime{} || is_in_restart_grace(n, wall)) return;
  n.restart_grace_until = {};
  restarting_nodes_.erase(n.meta.id);
}

void Manager::mark_node_left(const std::string& node_id) {
  departed_nodes_.insert(node_id);
  dirty_nodes_.insert(node_id);
  if (const auto it = sessions_.find(node_id); it != sessions_.end()) it->second->stream->cancel();
  work_.notify(deps_.loop);
}

std::vector<std::reference_wrapper<const Node>> Manager::take_nodes_to_check() {
  auto ids = std::exchange(dirty_nodes_, {});
  for (const auto& [raft_id, nodes] : store_.indexes.nodes_by_raft_id.all())
    ids.insert(nodes.begin(), nodes.end());
  for (const auto& [id, since] : disconnected_since_)
    if (const Node* n = store_.node(id);
        !n || n->state != NodeState::kDown || n->restart_grace_until != WallTime{})
      ids.insert(id);
  const MonoTime now = deps_.loop.now();
  if (now - last_timeout_scan_ >= kTimeoutScanInterval * heartbeat_scale()) {
    last_timeout_scan_ = now;
    for (const auto& [id, session] : sessions_)
      if (is_timed_out(*session)) ids.insert(id);
  }
  std::vector<std::reference_wrapper<const Node>> found;
  for (const auto& id : ids) {
    if (const Node* n = store_.node(id)) {
      found.push_back(*n);
      continue;
    }
    disconnected_since_.erase(id);
    hellos_.erase(id);
  }
  return found;
}

}  // namespace panal
