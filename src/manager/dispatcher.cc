// The leader's dispatcher keeps one session per node. It sends assignments and receives task statuses and
// acknowledgements.
#include <algorithm>

#include "base/text.h"
#include "manager/manager.h"
#include "model/cluster_json.h"
#include "swarm/assignments.h"
#include "wire.pb.h"

namespace panal {

static constexpr size_t kMaxLargeSends = 32;
static constexpr Duration kLargeSendTimeout = 5s;
static constexpr size_t kMaxHelloBytes = 256 << 10, kMaxStatusTextBytes = 8 << 10, kMaxStatusPorts = 1024;

// Returns false if the node may not report this status. A node reports only its own tasks, and texts are
// truncated because statuses are replicated.
static bool sanitize_status(const Store& store, const std::string& node_id, const std::string& task_id,
                            TaskStatus& status) {
  const ClusterTask* task = store.task(task_id);
  if (!task || task->node_id != node_id || status.ports.size() > kMaxStatusPorts) return false;
  if (status.message.size() > kMaxStatusTextBytes)
    status.message = to_utf8(status.message.substr(0, kMaxStatusTextBytes));
  if (status.error.size() > kMaxStatusTextBytes)
    status.error = to_utf8(status.error.substr(0, kMaxStatusTextBytes));
  return status.container_id.size() <= kMaxStatusTextBytes;
}

// As in SwarmKit, a node is down after three missed heartbeats.
Duration Manager::heartbeat_timeout() const { return 3 * Duration(store_.cluster.heartbeat_ns); }

// A heartbeat costs the leader about 100 us, so 60 nodes use 0.2% of a CPU. Larger swarms stretch the
// interval to keep that share. TCP keepalive still detects a lost machine within 20 seconds; heartbeats only
// detect a hung daemon.
static uint32_t heartbeat_scale_for(size_t nodes, size_t nodes_per_step) {
  return static_cast<uint32_t>(std::clamp<size_t>(nodes / nodes_per_step, 1, kMaxHeartbeatFactor));
}
uint32_t Manager::heartbeat_scale() const {
  return heartbeat_scale_for(sessions_.size(), deps_.heartbeat_scale_nodes);
}

// Returns how long a new leader waits before it marks nodes down. If the old leader's machine was lost, its
// nodes reconnect within seconds. If its daemon hangs, they stay until their leader timeout expires; the new
// leader assumes this when more than a tenth of the nodes are missing.
Duration Manager::election_grace() const {
  const uint32_t scale = heartbeat_scale_for(store_.nodes.size(), deps_.heartbeat_scale_nodes);
  const auto is_missing = [this](const auto& entry) {
    const Node* n = store_.node(entry.first);
    return n && n->state == NodeState::kReady;
  };
  const Duration normal = kLeaderGrace + keepalive_idle(scale) - kKeepaliveIdle;
  const Duration extended = kLeaderGrace + kLeaderTimeout * scale;
  const Duration elapsed = deps_.loop.now() - leader_since_;
  if (scale == 1 || elapsed < normal || elapsed >= extended) return normal;
  const auto missing = static_cast<size_t>(std::ranges::count_if(disconnected_since_, is_missing));
  return missing * 10 > store_.nodes.size() ? extended : normal;
}

bool Manager::is_timed_out(const Session& session) const {
  return deps_.loop.now() - session.last_received >=
         std::max(heartbeat_timeout(), kMinHeartbeatTimeout * session.heartbeat_scale);
}

Task<Result<>> Manager::on_session(Peer peer, RpcStream& stream) {
  if (!replica_->is_ready() || stopping_)
    co_return fail(Code::kUnavailable, "not the leader: " + leader_address());
  if (!store_.node(peer.node_id))
    co_return fail(Code::kForbidden, "node " + peer.node_id + " is not part of this swarm");
  CO_TRY(auto first, co_await stream.read());
  if (!first) co_return fail(Code::kInvalid, "invalid session: the node did not send a hello message");
  if (first->size() > kMaxHelloBytes)
    co_return fail(Code::kTooLarge, "the node description exceeds the size limit");
  CO_TRY(auto hello, decode_agent_message(*first));
  if (!replica_->is_ready() || stopping_)
    co_return fail(Code::kUnavailable,
                   "not the leader: " + leader_address());  // Leadership was lost during the read.
  auto session = std::make_shared<Session>();
  session->node_id = session->cursor.node_id = peer.node_id;
  session->stream = &stream;
  session->last_received = session->last_sent = deps_.loop.now();
  session->supports_scaling = hello.supports_scaling;
  if (auto old = sessions_.find(peer.node_id); old != sessions_.end()) {
    old->second->ended = true;
    old->second->stream->cancel();
    old->second->wake.notify(deps_.loop);
  }
  dirty_nodes_.insert(peer.node_id);
  acks_.mark_stale(peer.node_id, store_.index);
  sessions_[peer.node_id] = session;
  hellos_[peer.node_id] = hello;
  restarting_nodes_.erase(peer.node_id);
  departed_nodes_.erase(peer.node_id);
  work_.notify(deps_.loop);
  Scope scope;
  scope.spawn(session_writer(session));
  for (;;) {
    auto message = co_await stream.read();
    if (!message || !*message || session->ended) break;
    auto parsed = decode_agent_message(**message);
    if (!parsed) break;
    handle_message(*session, std::move(*parsed));
  }
  session->ended = true;
  session->wake.notify(deps_.loop);
  co_await scope.join();
  close_session(session);
  co_return Result<>{};
}

void Manager::handle_message(Session& session, AgentMessage message) {
  const std::string& node = session.node_id;
  session.last_received = deps_.loop.now();
  if (session.last_received - session.last_sent >= kLeaderHeartbeatInterval * session.heartbeat_scale) {
    session.owes_heartbeat = true;
    session.wake.notify(deps_.loop);
  }
  if (message.containers_keep_running) restarting_nodes_.insert(node);
  if (message.ack > session.acked_index) session.acked_index = message.ack;
  for (auto& [id, status] : message.statuses)
    if (sanitize_status(store_, node, id, status)) statuses_[node][id] = std::move(status);
  for (const auto& [id, usage] : message.usage)
    if (const ClusterTask* t = store_.task(id); t && t->reports_usage && t->node_id == node)
      policy_state_.autoscaler.record_usage(id, usage, session.last_received);
  if (message.ack) record_ack(session);
  if (disconnected_since_.contains(node)) dirty_nodes_.insert(node);
  if (!message.statuses.empty() || (message.ack && !draining_.empty())) work_.notify(deps_.loop);
}

void Manager::close_session(const std::shared_ptr<Session>& session) {
  wake_next_queued();
  const std::string& id = session->node_id;
  const auto it = sessions_.find(id);
  if (it == sessions_.end() || it->second != session) return;  // The node has already reconnected.
  sessions_.erase(it);
  track_disconnected(id);
  dirty_nodes_.insert(id);
  work_.notify(deps_.loop);
}

// ---- Sending assignments

// If the node has acknowledged the last update, it is also current up to the last index that produced no
// update.
void Manager::record_ack(const Session& session) {
  acks_.acknowledge(session.node_id,
                    session.acked_index >= session.sent_index ? session.checked_index : session.acked_index);
}

void Manager::notify_node(const std::string& node_id) {
  const auto session = sessions_.find(node_id);
  if (session == sessions_.end()) return;
  acks_.expect(node_id, store_.index);
  session->second->needs_update = true;
  session->second->wake.notify(deps_.loop);
}

void Manager::notify_affected() {
  const AssignmentCache::Affected affected = assignments_.take_affected();
  std::ranges::for_each(affected.nodes, [this](const std::string& id) { notify_node(id); });
  if (!affected.all_nodes && !affected.all_nodes_deferred) return;
  if (affected.all_nodes && !broadcast_.first_index) broadcast_.first_index = store_.index;
  // A broadcast costs the leader about 50 us per node. When thousands of nodes join, each join affects all
  // others, so those broadcasts are limited to a fortieth of the leader's time. Other changes, such as
  // published ports, have a much shorter delay.
  const MonoTime due = broadcast_.last + sessions_.size() * (affected.all_nodes ? 100us : 2ms);
  if (broadcast_.due && *broadcast_.due <= due) return;
  const bool is_first = !broadcast_.due;
  broadcast_.due = due;
  if (is_first)
    scope_.spawn(run_broadcast());
  else
    broadcast_.rescheduled.notify(deps_.loop);
}

Task<void> Manager::run_broadcast() {
  do {
    const Duration remaining = *broadcast_.due - deps_.loop.now();
    (void)co_await broadcast_.rescheduled.wait(deps_.loop, std::max<Duration>(remaining, 0s));
  } while (broadcast_.due && deps_.loop.now() < *broadcast_.due);
  if (!broadcast_.due) co_return;
  broadcast_.due.reset();
  broadcast_.last = deps_.loop.now();
  for (const auto& [id, session] : sessions_) {
    if (broadcast_.first_index) acks_.expect(id, *broadcast_.first_index);
    notify_node(id);
  }
  broadcast_.first_index.reset();
}

Task<Result<>> Manager::write_message(Session& session, std::string message) {
  session.last_sent = deps_.loop.now();
  return session.stream->write(std::move(message));
}

// An update is large if it lists all nodes or many new ones. After an election, thousands of nodes reconnect
// at once and each message stays in memory until it is sent, so only a few large updates are in flight at a
// time.
Task<Result<>> Manager::send_assignments(Session& session) {
  const bool is_large = assignments_.is_next_update_large(session.cursor);
  if (is_large && large_sends_ >= kMaxLargeSends) {
    large_send_queue_.insert(session.node_id);
    session.is_queued = true;
    co_return Result<>{};
  }
  session.needs_update = false;
  const uint64_t index = session.checked_index = store_.index;
  auto update = assignments_.next_update(session.cursor, index);
  if (!update) {
    record_ack(session);
    wake_next_queued();
    co_return Result<>{};
  }
  session.sent_index = index;
  // Never lower the scale in a session: the node may already be waiting longer.
  if (session.supports_scaling && heartbeat_scale() > session.heartbeat_scale) {
    session.heartbeat_scale = heartbeat_scale();
    session.stream->set_keepalive(keepalive_idle(session.heartbeat_scale));
    AssignmentNews scale_update;  // Concatenated protobuf messages are merged.
    scale_update.set_calm(session.heartbeat_scale);
    update->append(scale_update.SerializeAsString());
  }
  if (!is_large) {
    wake_next_queued();
    co_return co_await write_message(session, std::move(*update));
  }
  ++large_sends_;
  bool holds_slot = true;
  const auto release_slot = [this, &holds_slot] {
    if (!std::exchange(holds_slot, false)) return;
    --large_sends_;
    wake_next_queued();
  };
  const TimerId timer = deps_.loop.call_after(kLargeSendTimeout, release_slot);  // The node may never read.
  auto sent = co_await write_message(session, std::move(*update));
  if (sent) sent = co_await write_message(session, "");  // Blocks until most of the update has been sent.
  deps_.loop.cancel(timer);
  release_slot();
  co_return sent;
}

// A session that was woken but does not use its slot also calls this.
void Manager::wake_next_queued() {
  while (!large_send_queue_.empty() && large_sends_ < kMaxLargeSends) {
    const auto session = sessions_.find(*large_send_queue_.begin());
    large_send_queue_.erase(large_send_queue_.begin());
    if (session == sessions_.end() || !std::exchange(session->second->is_queued, false)) continue;
    return session->second->wake.notify(deps_.loop);
  }
}

// An agent reconnects when the leader is silent, so the leader responds to heartbeats even without an update.
// Responding to a received message costs less than sending on a timer.
Task<void> Manager::session_writer(std::shared_ptr<Session> session) {
  while (!session->ended && !stopping_) {
    if (!replica_->is_ready()) co_return session->stream->cancel();
    if (session->needs_update && !session->is_queued) {
      if (auto updated = co_await send_assignments(*session); !updated) co_return session->stream->cancel();
    } else if (std::exchange(session->owes_heartbeat, false)) {
      if (auto sent = co_await write_message(*session, ""); !sent) co_return session->stream->cancel();
    } else {
      (void)co_await session->wake.wait(deps_.loop);
    }
  }
}

}  // namespace panal
