// The leader's dispatcher: one session per node, assignments out, statuses and acknowledgements in.
#include <algorithm>

#include "base/text.h"
#include "manager/manager.h"
#include "model/cluster_json.h"
#include "swarm/assignments.h"
#include "wire.pb.h"

namespace panal {

static constexpr size_t kHearMuchAtOnce = 32;
static constexpr Duration kLongestTurn = 5s;
static constexpr size_t kMostHello = 256 << 10, kMostText = 8 << 10, kMostPorts = 1024;

// A node speaks for its own tasks only, and in few words: what it says is replicated.
static bool may_say(const Store& store, const std::string& node_id, const std::string& task_id,
                    TaskStatus& status) {
  const ClusterTask* task = store.task(task_id);
  if (!task || task->node_id != node_id || status.ports.size() > kMostPorts) return false;
  if (status.message.size() > kMostText) status.message = to_utf8(status.message.substr(0, kMostText));
  if (status.error.size() > kMostText) status.error = to_utf8(status.error.substr(0, kMostText));
  return status.container_id.size() <= kMostText;
}

// As in Swarm: three missed heartbeats.
Duration Manager::patience() const { return 3 * Duration(store_.cluster.heartbeat_ns); }

// A sign of life costs the leader some 100 us: those of 60 nodes take a five-hundredth of its processor. In
// larger swarms they come more seldom, so that it stays there. Machines that vanish are noticed by the kernel
// all the same, within twenty seconds: a sign only tells that a daemon does not hang.
static uint32_t calm_with(size_t nodes, size_t few) {
  return static_cast<uint32_t>(std::clamp<size_t>(nodes / few, 1, kMostCalm));
}
uint32_t Manager::calm() const { return calm_with(sessions_.size(), parts_.few_nodes); }

// A machine that vanished has lost its nodes within seconds. A leader that hangs keeps them for as long as it
// may say nothing: where more than a tenth of all are missing, that is why.
Duration Manager::grace() const {
  const uint32_t calm = calm_with(store_.nodes.size(), parts_.few_nodes);
  const auto is_missing = [this](const auto& gone) {
    const Node* n = store_.node(gone.first);
    return n && n->state == NodeState::kReady;
  };
  const Duration usual = kLeaderGrace + asked_after(calm) - kAskedAfter;
  const Duration longest = kLeaderGrace + kLeaderSilence * calm;
  const Duration led = parts_.loop.now() - lead_since_;
  if (calm == 1 || led < usual || led >= longest) return usual;
  const auto missing = static_cast<size_t>(std::ranges::count_if(gone_since_, is_missing));
  return missing * 10 > store_.nodes.size() ? longest : usual;
}

bool Manager::is_silent(const Session& s) const {
  return parts_.loop.now() - s.last_heard >= std::max(patience(), kQuiet * s.calm);
}

Task<Result<>> Manager::on_session(Peer peer, RpcStream& stream) {
  if (!replica_->ready() || stopping_)
    co_return fail(Code::kUnavailable, "not the leader: " + leader_address());
  if (!store_.node(peer.node_id))
    co_return fail(Code::kForbidden, "node " + peer.node_id + " is not part of this swarm");
  CO_TRY(auto first, co_await stream.read());
  if (!first) co_return fail(Code::kInvalid, "invalid session: the node did not send a hello message");
  if (first->size() > kMostHello)
    co_return fail(Code::kTooLarge, "the node description exceeds the size limit");
  CO_TRY(auto hello, decode_agent_message(*first));
  if (!replica_->ready() || stopping_)
    co_return fail(Code::kUnavailable,
                   "not the leader: " + leader_address());  // lost while the greeting was on its way
  auto session = std::make_shared<Session>();
  session->node_id = session->reader.node_id = peer.node_id;
  session->stream = &stream;
  session->last_heard = session->told = parts_.loop.now();
  session->calms = hello.calms;
  if (auto old = sessions_.find(peer.node_id); old != sessions_.end())
    old->second->ended = true, old->second->stream->cancel(), old->second->wake.notify(parts_.loop);
  stirred_.insert(peer.node_id);
  confirmed_.lose(peer.node_id, store_.index);
  sessions_[peer.node_id] = session;
  hellos_[peer.node_id] = hello;
  resting_.erase(peer.node_id);
  left_.erase(peer.node_id);
  work_.notify(parts_.loop);
  Scope scope;
  scope.spawn(session_writer(session));
  for (;;) {
    auto message = co_await stream.read();
    if (!message || !*message || session->ended) break;
    auto parsed = decode_agent_message(**message);
    if (!parsed) break;
    hear(*session, std::move(*parsed));
  }
  session->ended = true;
  session->wake.notify(parts_.loop);
  co_await scope.join();
  leave(session);
  co_return Result<>{};
}

void Manager::hear(Session& s, AgentMessage said) {
  const std::string& node = s.node_id;
  s.last_heard = parts_.loop.now();
  if (s.last_heard - s.told >= kLeadersSign * s.calm) {
    s.is_due = true;
    s.wake.notify(parts_.loop);
  }
  if (said.runs_on) resting_.insert(node);
  if (said.ack > s.acked) s.acked = said.ack;
  for (auto& [id, status] : said.statuses)
    if (may_say(store_, node, id, status)) statuses_[node][id] = std::move(status);
  for (const auto& [id, usage] : said.usage)
    if (const ClusterTask* t = store_.task(id); t && t->measured && t->node_id == node)
      findings_.autoscaler.hear(id, usage, s.last_heard);
  if (said.ack) confirm(s);
  if (gone_since_.contains(node)) stirred_.insert(node);
  if (!said.statuses.empty() || (said.ack && !draining_.empty())) work_.notify(parts_.loop);
}

void Manager::leave(const std::shared_ptr<Session>& session) {
  tell_next();
  const std::string& id = session->node_id;
  const auto it = sessions_.find(id);
  if (it == sessions_.end() || it->second != session) return;  // it is back already
  sessions_.erase(it);
  count_absent(id);
  stirred_.insert(id);
  work_.notify(parts_.loop);
}

// ---- who hears of a write

// Tables that were looked at since are the same as those that the node was sent last.
void Manager::confirm(const Session& s) {
  confirmed_.confirm(s.node_id, s.acked >= s.sent ? s.checked : s.acked);
}

void Manager::tell(const std::string& node_id) {
  const auto session = sessions_.find(node_id);
  if (session == sessions_.end()) return;
  confirmed_.concern(node_id, store_.index);
  session->second->concerned = true;
  session->second->wake.notify(parts_.loop);
}

void Manager::tell_concerned() {
  const Board::Concerned concerned = board_.take_concerned();
  std::ranges::for_each(concerned.nodes, [this](const std::string& id) { tell(id); });
  if (!concerned.everyone && !concerned.everyone_in_time) return;
  if (concerned.everyone && !round_.from) round_.from = store_.index;
  // To tell everyone takes the leader some 50 us for each node. When thousands join, each of them is news for
  // all the others: that takes it a fortieth of its time. Published ports do not wait for long.
  const MonoTime due = round_.last + sessions_.size() * (concerned.everyone ? 100us : 2ms);
  if (round_.due && *round_.due <= due) return;
  const bool is_first = !round_.due;
  round_.due = due;
  if (is_first)
    scope_.spawn(tell_everyone());
  else
    round_.earlier.notify(parts_.loop);
}

Task<void> Manager::tell_everyone() {
  do {
    const Duration left = *round_.due - parts_.loop.now();
    (void)co_await round_.earlier.wait(parts_.loop, std::max<Duration>(left, 0s));
  } while (round_.due && parts_.loop.now() < *round_.due);
  if (!round_.due) co_return;
  round_.due.reset();
  round_.last = parts_.loop.now();
  for (const auto& [id, session] : sessions_) {
    if (round_.from) confirmed_.concern(id, *round_.from);
    tell(id);
  }
  round_.from.reset();
}

Task<Result<>> Manager::say(Session& s, std::string message) {
  s.told = parts_.loop.now();
  return s.stream->write(std::move(message));
}

// A newcomer is told of all nodes, and all nodes of the many that came lately. Thousands come at once when
// another manager leads, and each message stands in memory until it is sent: so they take turns.
Task<Result<>> Manager::tell_news(Session& s) {
  const bool takes_turn = board_.has_much_for(s.reader);
  if (takes_turn && hearing_much_ >= kHearMuchAtOnce) {
    waiting_.insert(s.node_id);
    s.waits = true;
    co_return Result<>{};
  }
  s.concerned = false;
  const uint64_t index = s.checked = store_.index;
  auto news = board_.news(s.reader, index);
  if (!news) {
    confirm(s);
    tell_next();
    co_return Result<>{};
  }
  s.sent = index;
  if (s.calms && calm() > s.calm) {  // never back within a session: the node may have just begun to wait
    s.calm = calm();
    s.stream->ask_after(asked_after(s.calm));
    AssignmentNews more;  // two messages one behind the other are both together
    more.set_calm(s.calm);
    news->append(more.SerializeAsString());
  }
  if (!takes_turn) {
    tell_next();
    co_return co_await say(s, std::move(*news));
  }
  ++hearing_much_;
  bool has_turn = true;
  const auto end_turn = [this, &has_turn] {
    if (!std::exchange(has_turn, false)) return;
    --hearing_much_;
    tell_next();
  };
  const TimerId limit = parts_.loop.call_after(kLongestTurn, end_turn);  // it may never read
  auto sent = co_await say(s, std::move(*news));
  if (sent) sent = co_await say(s, "");  // waits until most of the first one is on its way
  parts_.loop.cancel(limit);
  end_turn();
  co_return sent;
}

// Also called by who did not take the turn that it was given.
void Manager::tell_next() {
  while (!waiting_.empty() && hearing_much_ < kHearMuchAtOnce) {
    const auto session = sessions_.find(*waiting_.begin());
    waiting_.erase(waiting_.begin());
    if (session == sessions_.end() || !std::exchange(session->second->waits, false)) continue;
    return session->second->wake.notify(parts_.loop);
  }
}

// A worker whose leader vanished without a word looks for another. So whoever speaks is answered, also where
// there is no news: what goes with a message that has come costs less than one of its own.
Task<void> Manager::session_writer(std::shared_ptr<Session> s) {
  while (!s->ended && !stopping_) {
    if (!replica_->ready()) co_return s->stream->cancel();
    if (s->concerned && !s->waits) {
      if (auto told = co_await tell_news(*s); !told) co_return s->stream->cancel();
    } else if (std::exchange(s->is_due, false)) {
      if (auto sent = co_await say(*s, ""); !sent) co_return s->stream->cancel();
    } else {
      (void)co_await s->wake.wait(parts_.loop);
    }
  }
}

}  // namespace panal
