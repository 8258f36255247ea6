#include "manager/node_monitor.h"

#include <algorithm>

#include "base/text.h"
#include "swarm/assignments.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/transport.h"

namespace panal {

static constexpr Duration kTimeoutScanInterval = 1s;
static constexpr size_t kMaxAddressErrorBytes = 512;

// ---- Events

void NodeMonitor::begin_term(MonoTime now) {
  term_start_ = now;
  disconnected_since_.clear();
  for (const auto& [id, node] : store_.nodes) pending_.dirty_nodes.insert(id);
}

// The next leader tracks these nodes itself.
void NodeMonitor::end_term() {
  restarting_.clear();
  shut_down_.clear();
  departed_.clear();
  boot_grace_until_.clear();
  pending_.is_outage_ending = false;
}

void NodeMonitor::on_connected(const std::string& node_id, AgentMessage hello, MonoTime now) {
  for (std::string* address : {&hello.address, &hello.data_address})
    if (const auto checked = check_is_not_floating(active_floating_address(store_), *address); !checked) {
      hello.address_error = checked.error().message;
      address->clear();
    }
  connections_[node_id] = {.last_heartbeat = now,
                           .address_error = to_utf8(hello.address_error.substr(0, kMaxAddressErrorBytes))};
  pending_.dirty_nodes.insert(node_id);
  pending_.hellos[node_id] = std::move(hello);
  if (const Node* node = store_.node(node_id); node && node->state == NodeState::kDown) on_outage_ending();
  restarting_.erase(node_id);
  shut_down_.erase(node_id);
  departed_.erase(node_id);
}

void NodeMonitor::on_heartbeat(const std::string& node_id, MonoTime now) {
  if (const auto it = connections_.find(node_id); it != connections_.end()) it->second.last_heartbeat = now;
  // A node that had timed out with an open session is ready again.
  if (disconnected_since_.contains(node_id)) pending_.dirty_nodes.insert(node_id);
}

void NodeMonitor::on_heartbeat_scaled(const std::string& node_id, uint32_t scale) {
  if (const auto it = connections_.find(node_id); it != connections_.end())
    it->second.heartbeat_scale = scale;
}

void NodeMonitor::on_disconnected(const std::string& node_id) {
  connections_.erase(node_id);
  pending_.dirty_nodes.insert(node_id);
}

void NodeMonitor::on_left(const std::string& node_id) {
  departed_.insert(node_id);
  pending_.dirty_nodes.insert(node_id);
}

// A hello that has arrived since the copy was made wins, because insert() keeps existing entries.
void NodeMonitor::restore(const Pending& earlier) {
  pending_.dirty_nodes.insert(earlier.dirty_nodes.begin(), earlier.dirty_nodes.end());
  pending_.hellos.insert(earlier.hellos.begin(), earlier.hellos.end());
  pending_.is_outage_ending |= earlier.is_outage_ending;
}

std::vector<std::string> NodeMonitor::disconnected_nodes() const {
  std::vector<std::string> ids;
  ids.reserve(disconnected_since_.size());
  for (const auto& [id, since] : disconnected_since_) ids.push_back(id);
  return ids;
}

// ---- Timeouts

// A heartbeat costs the leader about 100 us, so 60 nodes use 0.2% of a CPU, and the scale keeps that share in
// larger swarms. TCP keepalive still detects a lost machine within 20 s; heartbeats only detect a hung
// daemon.
static uint32_t heartbeat_scale_for(size_t nodes, size_t nodes_per_step) {
  return static_cast<uint32_t>(std::clamp<size_t>(nodes / nodes_per_step, 1, kMaxHeartbeatFactor));
}

uint32_t NodeMonitor::heartbeat_scale() const {
  return heartbeat_scale_for(connections_.size(), nodes_per_step_);
}

// As in SwarmKit, a node is down after three of the swarm's heartbeat periods. Agents send at their own
// interval, so is_timed_out() may allow a connected node more time.
Duration NodeMonitor::heartbeat_timeout() const { return 3 * Duration(store_.cluster.heartbeat_ns); }

bool NodeMonitor::is_timed_out(const Connection& connection, MonoTime now) const {
  return now - connection.last_heartbeat >=
         std::max(heartbeat_timeout(), kMinHeartbeatTimeout * connection.heartbeat_scale);
}

// Returns how long a new leader waits before it marks nodes down. If the old leader's machine was lost, its
// nodes reconnect within seconds. If its daemon hangs, they stay until their leader timeout expires; the new
// leader assumes this when more than a tenth of the nodes are missing.
Duration NodeMonitor::election_grace(MonoTime now) const {
  const uint32_t scale = heartbeat_scale_for(store_.nodes.size(), nodes_per_step_);
  const Duration normal = kLeaderGrace + keepalive_idle(scale) - kKeepaliveIdle;
  const Duration extended = kLeaderGrace + kLeaderTimeout * scale;
  const Duration elapsed = now - term_start_;
  if (scale == 1 || elapsed < normal || elapsed >= extended) return normal;

  const auto is_missing = [this](const auto& entry) {
    const Node* node = store_.node(entry.first);
    return node && node->state == NodeState::kReady;
  };
  const auto missing = static_cast<size_t>(std::ranges::count_if(disconnected_since_, is_missing));
  return missing * 10 > store_.nodes.size() ? extended : normal;
}

Duration NodeMonitor::time_to_next_timeout(MonoTime now, Duration limit) const {
  const MonoTime grace_end = term_start_ + election_grace(now);
  for (const auto& [id, since] : disconnected_since_)
    if (const Duration remaining = std::max(since + heartbeat_timeout(), grace_end) - now; remaining > 0s)
      limit = std::min(limit, remaining);
  return limit;
}

// ---- Updating node objects

// Consumes the dirty nodes, and adds the managers, the disconnected nodes whose state may still change, and
// the connected nodes whose heartbeats have timed out.
std::set<std::string> NodeMonitor::take_nodes_to_check(MonoTime now) {
  std::set<std::string> ids = std::exchange(pending_.dirty_nodes, {});
  for (const auto& [raft_id, managers] : store_.indexes.nodes_by_raft_id.all())
    ids.insert(managers.begin(), managers.end());

  for (const auto& [id, since] : disconnected_since_) {
    const Node* node = store_.node(id);
    // A node that is down and has no running deadline cannot change by itself. If it has local volumes, the
    // end of an outage can still set `is_in_boot_grace`, which makes its tasks wait for it to boot.
    const bool is_settled = node && node->state == NodeState::kDown &&
                            node->restart_grace_until == WallTime{} && !node->is_in_boot_grace;
    if (!is_settled || (pending_.is_outage_ending && !node->local_volumes.empty())) ids.insert(id);
  }

  if (now - last_timeout_scan_ >= kTimeoutScanInterval * heartbeat_scale()) {
    last_timeout_scan_ = now;
    for (const auto& [id, connection] : connections_)
      if (is_timed_out(connection, now)) ids.insert(id);
  }
  return ids;
}

// Updates the copy of a node that has a live session: its state, and the fields from a pending hello.
void NodeMonitor::update_connected(Node& node) {
  const std::string& id = node.meta.id;
  disconnected_since_.erase(id);
  boot_grace_until_.erase(id);
  node.is_in_boot_grace = false;
  // A node without its address has a session, but other nodes cannot reach its tasks.
  node.message = connections_.at(id).address_error;
  node.state = node.message.empty() ? NodeState::kReady : NodeState::kDown;
  node.down_cause = DownCause::kNone;
  if (!restarting_.contains(id)) node.restart_grace_until = {};

  const auto entry = pending_.hellos.extract(id);
  if (!entry) return;
  const AgentMessage& hello = entry.mapped();
  node.description = hello.description;
  if (!hello.address.empty()) node.address = hello.address;
  node.data_address = hello.data_address;
  // A hello can change the address of a Raft member, but it cannot make the node a member.
  if (hello.raft_id != 0 && hello.raft_id == node.raft_id) node.manager_address = hello.manager_address;
}

// Updates the copy of a node without a live session. It marks the node down once it has timed out or left.
// `grace_is_over` is true once election_grace() has passed.
void NodeMonitor::update_disconnected(Node& node, MonoTime now, WallTime wall_now, bool grace_is_over) {
  const std::string& id = node.meta.id;
  // A node whose session is open but silent has been absent since its last heartbeat.
  const auto connection = connections_.find(id);
  const MonoTime last_contact = connection == connections_.end() ? now : connection->second.last_heartbeat;
  const MonoTime since = disconnected_since_.try_emplace(id, last_contact).first->second;

  if (node.state != NodeState::kDown && grace_is_over && now - since >= heartbeat_timeout()) {
    node.state = NodeState::kDown;
    node.message = heartbeat_failure_message(store_);
  }
  // A node that has announced its departure is down at once, even during the grace period.
  if (node.state != NodeState::kDown && departed_.contains(id)) {
    node.state = NodeState::kDown;
    node.message = "left the swarm";
    node.down_cause = DownCause::kLeftSwarm;
  }

  // A restarting node that stays away too long loses its single-replica tasks like any other node.
  if (node.restart_grace_until != WallTime{} && !is_in_restart_grace(node, wall_now)) {
    node.restart_grace_until = {};
    restarting_.erase(id);
  }
  update_boot_grace(node, now);
}

// Sets `is_in_boot_grace`, which makes the tasks that prefer the node for its data wait for it to boot.
// The deadline is not stored, because the wall clock of a machine without an RTC jumps soon after it boots. A
// new leader therefore starts the period again.
void NodeMonitor::update_boot_grace(Node& node, MonoTime now) {
  const std::string& id = node.meta.id;
  const bool is_expected = node.is_in_boot_grace || shut_down_.contains(id) ||
                           (pending_.is_outage_ending && !node.local_volumes.empty());
  if (is_expected) boot_grace_until_.try_emplace(id, now + kBootGrace);
  const auto deadline = boot_grace_until_.find(id);
  node.is_in_boot_grace = node.state == NodeState::kDown && !departed_.contains(id) &&
                          deadline != boot_grace_until_.end() && now < deadline->second;
}

// Compares the fields that the monitor maintains.
static bool has_same_status(const Node& a, const Node& b) {
  return a.state == b.state && a.message == b.message && a.down_cause == b.down_cause &&
         a.reachable == b.reachable && a.restart_grace_until == b.restart_grace_until &&
         a.is_in_boot_grace == b.is_in_boot_grace && a.description == b.description &&
         a.address == b.address && a.data_address == b.data_address &&
         a.manager_address == b.manager_address && a.raft_id == b.raft_id;
}

void NodeMonitor::add_changes(Command& command, MonoTime now, WallTime wall_now,
                              const RaftStatusLookup& raft_status) {
  const bool grace_is_over = now - term_start_ >= election_grace(now);
  for (const std::string& id : take_nodes_to_check(now)) {
    const Node* stored = store_.node(id);
    // The node has been removed from the swarm.
    if (!stored) {
      disconnected_since_.erase(id);
      boot_grace_until_.erase(id);
      shut_down_.erase(id);
      pending_.hellos.erase(id);
      continue;
    }

    Node node = *stored;
    const auto connection = connections_.find(id);
    if (connection != connections_.end() && !is_timed_out(connection->second, now) && !departed_.contains(id))
      update_connected(node);
    else
      update_disconnected(node, now, wall_now, grace_is_over);
    // The containers of a restarting daemon keep running. Until this time, its single-replica tasks are not
    // replaced.
    if (restarting_.contains(id) && stored->restart_grace_until == WallTime{})
      node.restart_grace_until = wall_now + kDaemonRestartGrace;

    if (stored->raft_id != 0) {
      const RaftStatus raft = raft_status(stored->raft_id);
      node.reachable = raft.is_reachable;
      // The node was demoted and removed from the group, but could not report it.
      if (stored->spec.role == NodeRole::kWorker && !raft.is_member) {
        node.raft_id = 0;
        node.manager_address.clear();
      }
    }

    if (!has_same_status(node, *stored)) command.put(Kind::kNode, std::move(node));
  }
  pending_.is_outage_ending = false;
}

}  // namespace panal
