#include "manager/dispatcher.h"

#include <algorithm>

#include "base/json.h"
#include "base/log.h"
#include "manager/ingress_statuses.h"
#include "manager/leader_errors.h"
#include "manager/path_collector.h"
#include "model/release.h"
#include "network/tunnel_address.h"
#include "swarm/verdict/service_ports.h"
#include "swarm/volumes/observations.h"
#include "wire.pb.h"

namespace panal {

static constexpr size_t kMaxHelloBytes = 256 << 10;
static constexpr size_t kMaxLargeSendBytes = 32 << 20;
static constexpr Duration kLargeSendTimeout = 5s;

// A broadcast costs the leader about 50 us per node. When thousands of nodes join, each join affects all
// others, so those broadcasts are limited to a fortieth of the leader's time. Other changes, such as
// published ports, have a much shorter delay.
static constexpr Duration kNodeListDelayPerNode = 2ms;
static constexpr Duration kBroadcastDelayPerNode = 100us;
static constexpr size_t kBroadcastBatchSize = 128;

struct Dispatcher::Session {
  std::string node_id;
  RpcStream* stream = nullptr;  // Valid while on_session() runs.
  AssignmentCache::Cursor cursor;
  uint64_t checked_index = 0;  // The last index for which an update was built, even an empty one.
  uint64_t sent_index = 0;
  uint64_t acked_index = 0;
  MonoTime last_sent;
  uint32_t heartbeat_scale = 1;  // The value last sent to the node.
  std::string observed_address;  // Set until it is sent, if the node has advertised a different one.
  bool needs_update = true;      // A write after checked_index may affect the node.
  bool owes_heartbeat = false;
  bool is_queued = false;  // In large_send_queue_.
  bool ended = false;
  Event wake_writer;
};

void Dispatcher::start() {
  deps_.transport.serve_stream(kSessionMethod, {"manager", "worker"},
                               std::bind_front(&Dispatcher::on_session, this));
}

void Dispatcher::stop() {
  for (const auto& [id, session] : sessions_) cancel_session(*session);
}

Task<void> Dispatcher::join() {
  co_await deps_.transport.stop_serving(kSessionMethod);
  co_await scope_.join();
}

// A new leader does not know which tables the nodes have applied, so drains must wait for every node that is
// ready or connected to acknowledge the current index.
void Dispatcher::begin_term() {
  in_term_ = true;
  broadcast_due_.reset();
  deps_.drains = {};
  for (const auto& [id, node] : store().nodes)
    if (node.state == NodeState::kReady || sessions_.contains(id)) acks().mark_stale(id, store().index);
  assignments_.rebuild(store());
}

void Dispatcher::end_term() {
  in_term_ = false;
  deps_.facts.clear();
  deps_.served_ports.clear();
  // The agents then reconnect and are redirected to the new leader.
  for (const auto& [id, session] : sessions_) session->stream->cancel();
}

void Dispatcher::on_node_left(const std::string& node_id) {
  deps_.nodes.on_left(node_id);
  if (const auto it = sessions_.find(node_id); it != sessions_.end()) it->second->stream->cancel();
  deps_.wake_leader.notify(deps_.loop);
}

// ---- Sessions

// Returns true if the session must be refused because it bypasses the WireGuard tunnel. A node that is ready
// must be reachable, so its session must use the tunnel if its tasks do. The manager's own agent is exempt,
// so that a user can switch back to plain when the tunnel is broken.
static bool is_outside_tunnel(const RaftNode& raft, const Peer& peer) {
  if (!raft.store().cluster.transport.uses_tunnel() || is_tunnel_address(peer.address)) return false;
  const Node* node = raft.store().node(peer.node_id);
  return !node || node->raft_id != raft.id();
}

// Serves one agent's session until it ends. This coroutine reads the hello and all later messages, while
// run_writer() sends.
Task<Result<>> Dispatcher::on_session(Peer peer, RpcStream& stream) {
  if (is_outside_tunnel(deps_.raft, peer)) co_return tunnel_required();
  if (!deps_.raft.is_leader()) co_return redirect_to_leader(deps_.raft.leader_address());
  if (!store().node(peer.node_id))
    co_return fail(Code::kForbidden, "node " + peer.node_id + " is not part of this swarm");

  CO_TRY(const auto first, co_await stream.read());
  if (!first) co_return fail(Code::kInvalid, "invalid session: the node did not send a hello message");
  if (first->size() > kMaxHelloBytes)
    co_return fail(Code::kTooLarge, "the node description exceeds the size limit");
  CO_TRY(auto hello, decode_agent_message(*first));
  CO_TRYV(check_peer_release("this node", hello.description.engine_version));
  // Leadership may have been lost during the read.
  if (!deps_.raft.is_leader()) co_return redirect_to_leader(deps_.raft.leader_address());

  // The leader informs the node if it connects from another address than it advertises, so that the node can
  // detect a NAT.
  const bool has_other_address = peer.address != hello.address;
  const SessionPtr session = open_session(peer.node_id, stream, std::move(hello));
  if (has_other_address) session->observed_address = peer.address;
  Scope writer;
  writer.spawn(run_writer(session));
  for (;;) {
    const auto bytes = co_await stream.read();
    if (!bytes || !*bytes || session->ended) break;
    auto message = decode_agent_message(**bytes);
    if (!message) break;
    handle_message(*session, std::move(*message));
  }

  session->ended = true;
  session->wake_writer.notify(deps_.loop);
  co_await writer.join();
  close_session(session);
  co_return Result<>{};
}

// A new session replaces the node's previous one, whose connection may be dead without the leader knowing.
Dispatcher::SessionPtr Dispatcher::open_session(const std::string& node_id, RpcStream& stream,
                                                AgentMessage hello) {
  log::debug("agent session opened", {{"node", node_id}, {"hostname", hello.description.hostname}});
  auto session = std::make_shared<Session>();
  session->node_id = node_id;
  session->cursor.node_id = node_id;
  session->stream = &stream;
  session->last_sent = deps_.loop.now();

  if (const auto previous = sessions_.find(node_id); previous != sessions_.end())
    cancel_session(*previous->second);
  sessions_[node_id] = session;
  deps_.ingress.forget(node_id);  // The new session reports only a status that is not the default.
  acks().mark_stale(node_id, store().index);
  deps_.volumes.on_disconnected(node_id);  // The reports of the previous session may be outdated.
  deps_.facts.mark_stale(node_id);
  deps_.nodes.on_connected(node_id, std::move(hello), deps_.loop.now());
  deps_.wake_leader.notify(deps_.loop);
  return session;
}

// Makes the session's reader and writer stop. on_session() then calls close_session().
void Dispatcher::cancel_session(Session& session) {
  session.ended = true;
  session.stream->cancel();
  session.wake_writer.notify(deps_.loop);
}

// Removes a session that has ended, and reports the node as disconnected unless it has a newer session.
void Dispatcher::close_session(const SessionPtr& session) {
  // The session may have been woken to send a large update that it will never send, so the next queued
  // session is woken in its place.
  wake_next_queued();
  const std::string& node_id = session->node_id;
  const auto it = sessions_.find(node_id);
  if (it == sessions_.end() || it->second != session) return;  // The node has already reconnected.

  log::debug("agent session closed", {{"node", node_id}});
  sessions_.erase(it);
  track_disconnected(node_id);
  deps_.paths.forget(node_id);
  deps_.ingress.forget(node_id);
  deps_.volumes.on_disconnected(node_id);
  deps_.facts.mark_stale(node_id);
  deps_.nodes.on_disconnected(node_id);
  deps_.wake_leader.notify(deps_.loop);
}

void Dispatcher::handle_message(Session& session, AgentMessage message) {
  const std::string& node_id = session.node_id;
  const MonoTime now = deps_.loop.now();
  deps_.nodes.on_heartbeat(node_id, now);
  // An agent sets this in its last message if only its daemon is stopping.
  if (message.containers_keep_running) deps_.nodes.on_restarting(node_id);
  if (message.is_shutting_down) deps_.nodes.on_shutdown(node_id);

  // An agent reconnects when the leader is silent, so the leader responds even without an update. Responding
  // to a received message costs less than sending on a timer.
  if (now - session.last_sent >= kLeaderHeartbeatInterval * session.heartbeat_scale) {
    session.owes_heartbeat = true;
    session.wake_writer.notify(deps_.loop);
  }

  for (auto& [task_id, status] : message.statuses)
    deps_.statuses.record(store(), node_id, task_id, std::move(status));
  for (const auto& [task_id, usage] : message.usage)
    if (const ClusterTask* task = store().task(task_id);
        task && task->reports_usage && task->node_id == node_id)
      deps_.autoscaler.record_usage(task_id, usage, now);
  if (message.paths) deps_.paths.record(node_id, std::move(*message.paths));
  if (message.ingress) deps_.ingress.record(node_id, std::move(*message.ingress));
  // The node's HTTP proxy may still use tasks that were removed from load balancing, so the leader waits
  // longer before it stops them.
  if (message.drain_hold_ms > 0) deps_.drains.hold(std::chrono::milliseconds(message.drain_hold_ms), now);
  if (message.volumes && in_term_ && deps_.volumes.record_report(node_id, std::move(*message.volumes), now))
    deps_.wake_leader.notify(deps_.loop);
  // The session of a removed node stays open for a few seconds.
  if (message.facts && in_term_ && store().node(node_id)) {
    const uint64_t version = deps_.facts.volumes_version();
    keep_last_listeners(store(), deps_.facts.of(node_id), *message.facts);
    deps_.facts.record(node_id, std::move(*message.facts));
    deps_.served_ports.record(store(), deps_.facts, node_id);
    // A new task may be waiting for these volumes.
    if (deps_.facts.volumes_version() != version) deps_.wake_leader.notify(deps_.loop);
  }
  if (message.ack) {
    session.acked_index = std::max(session.acked_index, message.ack);
    record_ack(session);
  }

  // An acknowledgement matters to the leader loop only while a task waits for it before it can stop.
  if (!message.statuses.empty() || (message.ack && deps_.drains.has_draining_tasks()))
    deps_.wake_leader.notify(deps_.loop);
}

// Reports to the AckTracker up to which index the node's tables are current. If the node has acknowledged the
// last update, it is also current up to the last index that produced no update.
void Dispatcher::record_ack(const Session& session) {
  const bool is_current = session.acked_index >= session.sent_index;
  acks().acknowledge(session.node_id, is_current ? session.checked_index : session.acked_index);
}

// Decides whether drains wait for a node without a session. Such a node keeps routing with its old tables, so
// the leader waits for it until it is marked down.
void Dispatcher::track_disconnected(const std::string& node_id) {
  const Node* node = store().node(node_id);
  if (node && node->state == NodeState::kReady)
    acks().mark_stale(node_id, store().index);
  else
    acks().remove(node_id);
}

// ---- Notifying sessions of a write

void Dispatcher::on_store_changed(const AssignmentCache::Touched& touched) {
  if (!in_term_) return;
  if (const auto nodes = touched.find(Kind::kNode); nodes != touched.end())
    for (const auto& id : nodes->second) {
      deps_.nodes.on_node_written(id);
      deps_.volumes.on_node_written(id);
      if (!store().node(id)) deps_.facts.forget(id);
      // The write may have marked the node down or removed it, which ends the wait for its acknowledgement.
      if (!sessions_.contains(id)) track_disconnected(id);
    }
  if (const auto services = touched.find(Kind::kService); services != touched.end())
    for (const auto& id : services->second)
      if (!store().service(id)) deps_.served_ports.forget(id);
  if (const auto volumes = touched.find(Kind::kVolume); volumes != touched.end())
    for (const auto& id : volumes->second) deps_.volumes.on_volume_written(id, deps_.loop.now());

  assignments_.update(store(), touched);
  const AssignmentCache::Affected affected = assignments_.take_affected();
  for (const auto& id : affected.nodes) notify_node(id);
  if (affected.all_nodes) {
    // No drain that starts with this write may end before the delayed broadcast is acknowledged.
    deps_.drains.defer_broadcast(store().index);
    schedule_broadcast(kBroadcastDelayPerNode);
  } else if (affected.node_list_changed) {
    schedule_broadcast(kNodeListDelayPerNode);
  }
}

// Wakes the node's session to send an update for the current write, and expects its acknowledgement. A node
// without a session is skipped, because track_disconnected() has already accounted for it.
void Dispatcher::notify_node(const std::string& node_id) {
  const auto it = sessions_.find(node_id);
  if (it == sessions_.end()) return;
  acks().expect(node_id, store().index);
  it->second->needs_update = true;
  it->second->wake_writer.notify(deps_.loop);
}

// Schedules a broadcast, in which every session checks for an update. It follows the previous one by at least
// `delay_per_node` for each session. At most one is pending: a more urgent request moves it forward.
void Dispatcher::schedule_broadcast(Duration delay_per_node) {
  const MonoTime due = last_broadcast_ + delay_per_node * static_cast<int64_t>(sessions_.size());
  if (broadcast_due_ && *broadcast_due_ <= due) return;
  if (std::exchange(broadcast_due_, due).has_value())
    broadcast_rescheduled_.notify(deps_.loop);
  else
    scope_.spawn(run_broadcast());
}

Task<void> Dispatcher::run_broadcast() {
  // Always suspend once, so that all writes of the current event share the broadcast.
  do {
    const Duration remaining = std::max<Duration>(*broadcast_due_ - deps_.loop.now(), 0s);
    (void)co_await broadcast_rescheduled_.wait(deps_.loop, remaining);
  } while (broadcast_due_ && deps_.loop.now() < *broadcast_due_);
  if (!broadcast_due_) co_return;  // A new term has begun.

  broadcast_due_.reset();
  last_broadcast_ = deps_.loop.now();
  // Each node must now acknowledge all writes from the first deferred one up to the current index.
  const auto first_index = deps_.drains.take_deferred_broadcast();
  std::vector<SessionPtr> recipients;
  for (const auto& [id, session] : sessions_) {
    if (first_index) acks().expect(id, *first_index);
    acks().expect(id, store().index);
    session->needs_update = true;
    recipients.push_back(session);
  }

  // Waking all writers at once would build an update for every node before the first one is sent.
  for (size_t i = 0; i < recipients.size(); ++i) {
    if (i > 0 && i % kBroadcastBatchSize == 0) co_await deps_.loop.yield();
    recipients[i]->wake_writer.notify(deps_.loop);
  }
}

// ---- Sending

// Adds a row with the source address of the node's session, unless `address` is empty. The node needs it to
// notice that it is behind NAT.
static void append_observed_address(const std::string& node_id, const std::string& address,
                                    std::string& update) {
  if (address.empty()) return;
  AssignmentUpdate message;
  AssignmentRow& row = *message.add_rows();
  row.set_scope("node/" + node_id);
  row.set_key("observed-address");
  row.set_json(encode_json(address));
  update += message.SerializeAsString();  // Concatenated protobuf messages are merged.
}

// Sends all messages of one session. Cancelling the stream also ends the read loop in on_session().
Task<void> Dispatcher::run_writer(SessionPtr session) {
  while (!session->ended) {
    if (!deps_.raft.is_leader()) co_return session->stream->cancel();

    Result<> sent;
    if (session->needs_update && !session->is_queued)
      sent = co_await send_assignments(*session);
    else if (std::exchange(session->owes_heartbeat, false))
      sent = co_await write_message(*session, "");
    else
      (void)co_await session->wake_writer.wait(deps_.loop);
    if (!sent) co_return session->stream->cancel();
  }
}

// Sends the node its next update, if there is one. An update is large if it lists all nodes or many new ones.
// After an election, thousands of nodes reconnect at once and each message stays in memory until it is sent,
// so the total size of the large updates in flight is limited. At that limit, the session is queued instead.
Task<Result<>> Dispatcher::send_assignments(Session& session) {
  const bool is_large = assignments_.is_next_update_large(session.cursor);
  if (is_large && large_send_bytes_ >= kMaxLargeSendBytes) {
    large_send_queue_.insert(session.node_id);
    session.is_queued = true;
    co_return Result<>{};
  }

  session.needs_update = false;
  session.checked_index = store().index;
  auto update = assignments_.next_update(session.cursor, session.checked_index);
  // Nothing has changed for this node, so no acknowledgement will arrive for the index, and it is recorded
  // here.
  if (!update) {
    record_ack(session);
    wake_next_queued();
    co_return Result<>{};
  }

  session.sent_index = session.checked_index;
  append_heartbeat_scale(session, *update);
  append_observed_address(session.node_id, std::exchange(session.observed_address, {}), *update);
  log::debug("sending assignments",
             {{"node", session.node_id}, {"index", session.sent_index}, {"bytes", update->size()}});
  if (is_large) co_return co_await send_large_update(session, std::move(*update));
  wake_next_queued();
  co_return co_await write_message(session, std::move(*update));
}

// Sends an update whose size counts against kMaxLargeSendBytes until it has been sent, or for at most
// kLargeSendTimeout.
Task<Result<>> Dispatcher::send_large_update(Session& session, std::string update) {
  const size_t size = update.size();
  large_send_bytes_ += size;
  wake_next_queued();  // Another update may still fit.
  bool holds_slot = true;
  const auto release_slot = [this, size, &holds_slot] {
    if (!std::exchange(holds_slot, false)) return;
    large_send_bytes_ -= size;
    wake_next_queued();
  };
  const TimerId timer = deps_.loop.call_after(kLargeSendTimeout, release_slot);  // The node may never read.

  auto sent = co_await write_message(session, std::move(update));
  if (sent) sent = co_await write_message(session, "");  // Blocks until most of the update has been sent.
  deps_.loop.cancel(timer);
  release_slot();
  co_return sent;
}

Task<Result<>> Dispatcher::write_message(Session& session, std::string message) {
  session.last_sent = deps_.loop.now();
  return session.stream->write(std::move(message));
}

// If the swarm's heartbeat scale has grown, applies it to the session and announces it in the update. The
// scale never decreases in a session, because the node may already be waiting longer.
void Dispatcher::append_heartbeat_scale(Session& session, std::string& update) {
  const uint32_t scale = deps_.nodes.heartbeat_scale();
  if (scale <= session.heartbeat_scale) return;
  session.heartbeat_scale = scale;
  session.stream->set_keepalive(keepalive_idle(scale));
  deps_.nodes.on_heartbeat_scaled(session.node_id, scale);

  AssignmentUpdate message;
  message.set_heartbeat_factor(scale);
  update += message.SerializeAsString();  // Concatenated protobuf messages are merged.
}

// Wakes the next session that waits to send a large update, if less than kMaxLargeSendBytes is in flight. A
// session that was woken but has no large update calls this too.
void Dispatcher::wake_next_queued() {
  while (!large_send_queue_.empty() && large_send_bytes_ < kMaxLargeSendBytes) {
    const auto it = sessions_.find(*large_send_queue_.begin());
    large_send_queue_.erase(large_send_queue_.begin());
    if (it == sessions_.end() || !std::exchange(it->second->is_queued, false)) continue;
    it->second->wake_writer.notify(deps_.loop);
    return;
  }
}

}  // namespace panal
