// What the leader makes of its nodes: who is there, who is gone, what they say about themselves. Only nodes
// of which something may have changed are looked at, and the managers, whose silence counts in seconds.
#include "manager/manager.h"
#include "swarm/orchestrator/service_update.h"

namespace panal {

static constexpr Duration kPatrol = 1s;

void Manager::follow_nodes(const std::set<std::string>& touched) {
  for (const auto& id : touched) {
    stirred_.insert(id);
    if (!sessions_.contains(id)) count_absent(id);
  }
}

// The kernel of a node that nobody hears goes on with the tables it had, until it counts as down.
void Manager::count_absent(const std::string& node_id) {
  const Node* n = store_.node(node_id);
  if (n && n->state == NodeState::kReady)
    confirmed_.lose(node_id, store_.index);
  else
    confirmed_.forget(node_id);
}

// At the begin of a term nobody has been heard of.
void Manager::meet_nodes() {
  confirmed_ = {};
  round_.due.reset();
  round_.from.reset();
  for (const auto& [id, n] : store_.nodes) {
    stirred_.insert(id);
    if (n.state == NodeState::kReady || sessions_.contains(id)) confirmed_.lose(id, store_.index);
  }
}

// Who rests for too long is down like any other. Who has left is at once: nobody need wait for a sign of it.
void Manager::note_absence(Node& n, WallTime wall) {
  if (left_.contains(n.meta.id) && n.state != NodeState::kDown) {
    n.state = NodeState::kDown;
    n.message = "left the swarm";
  }
  if (n.keeps_until == WallTime{} || keeps_singles(n, wall)) return;
  n.keeps_until = {};
  resting_.erase(n.meta.id);
}

void Manager::see_off(const std::string& node_id) {
  left_.insert(node_id);
  stirred_.insert(node_id);
  if (const auto it = sessions_.find(node_id); it != sessions_.end()) it->second->stream->cancel();
  work_.notify(parts_.loop);
}

std::vector<std::reference_wrapper<const Node>> Manager::nodes_to_look_at() {
  auto ids = std::exchange(stirred_, {});
  for (const auto& [raft_id, nodes] : store_.by.raft_nodes.all()) ids.insert(nodes.begin(), nodes.end());
  for (const auto& [id, since] : gone_since_)
    if (const Node* n = store_.node(id); !n || n->state != NodeState::kDown || n->keeps_until != WallTime{})
      ids.insert(id);
  const MonoTime now = parts_.loop.now();
  if (now - patrolled_ >= kPatrol * calm()) {
    patrolled_ = now;
    for (const auto& [id, session] : sessions_)
      if (is_silent(*session)) ids.insert(id);
  }
  std::vector<std::reference_wrapper<const Node>> found;
  for (const auto& id : ids) {
    if (const Node* n = store_.node(id)) {
      found.push_back(*n);
      continue;
    }
    gone_since_.erase(id);
    hellos_.erase(id);
  }
  return found;
}

}  // namespace panal
