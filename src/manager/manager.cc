#include "manager/manager.h"

#include "base/log.h"
#include "node/network_attachments.h"
#include "raft/codec.h"
#include "store/rules.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/policy_runner.h"

namespace panal {

static constexpr Duration kDrainLimit = 5s, kPlanLimit = 500ms;
static constexpr Duration kCheckLimit = 5s;  // half of what a follower waits for the leader's answer
static constexpr Duration kStepPause = 1s;   // between two looks at what services ask for by labels
static constexpr const char *kProposeMethod = "/panal.Manager/Propose",
                            *kIndexMethod = "/panal.Manager/Index",
                            *kSessionMethod = "/panal.Dispatcher/Session";

static uint64_t ms(MonoTime t) { return static_cast<uint64_t>(t.time_since_epoch() / 1ms); }

Manager::Manager(Parts parts) : parts_(std::move(parts)) {
  replica_ = std::make_unique<raft::Replica>(
      parts_.make_core(), parts_.raft_id, *parts_.disk, *this,
      [this](raft::Message m) { send(std::move(m)); }, parts_.retention);
  replica_->on_progress = [this] {
    schedule_tick();
    const Progress now{replica_->applied(), replica_->leader_id(), replica_->ready(), replica_->failed(),
                       std::ranges::any_of(replica_->configuration(),
                                           [this](const raft::Server& s) { return caught_up(s); })};
    if (std::exchange(progress_, now) == now) return;  // a heartbeat
    changed_.notify(parts_.loop);
    if (replica_->ready() && !leading_ && !stopping_) {
      leading_ = true;
      scope_.spawn(lead());
    }
    work_.notify(parts_.loop);
  };
  replica_->on_offer = [this](std::shared_ptr<raft::Incoming> offered) {
    if (!stopping_) scope_.spawn(fetch_state(std::move(offered)));
  };
}
Manager::~Manager() = default;

Result<> Manager::start(Start how) {
  const uint64_t now = ms(parts_.loop.now());
  raft::Configuration first;
  if (how == Start::kBootstrap) first = {{parts_.raft_id, parts_.address, raft::Role::kVoter}};
  if (auto started =
          how == Start::kForceNew ? replica_->start_alone(now, parts_.address) : replica_->start(now, first);
      !started) {
    shutdown();
    return started;
  }
  parts_.transport.serve(kRaftMethod, {"manager"},
                         [this](Peer p, std::string b) { return on_raft(std::move(p), std::move(b)); });
  parts_.transport.serve(kProposeMethod, {"manager"},
                         [this](Peer p, std::string b) { return on_propose(std::move(p), std::move(b)); });
  parts_.transport.serve(kIndexMethod, {"manager"}, [this](Peer, std::string) { return on_index(); });
  parts_.transport.serve(kStateMethod, {"manager"},
                         [this](Peer, std::string wish) { return on_state(std::move(wish)); });
  parts_.transport.serve(kAttachMethod, {"manager", "worker"},
                         [this](Peer p, std::string b) { return on_attach(std::move(p), std::move(b)); });
  parts_.transport.serve_stream(kSessionMethod, {"manager", "worker"},
                                [this](Peer p, RpcStream& s) { return on_session(std::move(p), s); });
  return {};
}

void Manager::shutdown() {
  stopping_ = true;
  if (asking_registry_) asking_registry_->halt();
  if (tick_timer_) parts_.loop.cancel(*std::exchange(tick_timer_, std::nullopt));
  for (auto& [id, s] : sessions_) s->stream->cancel(), s->ended = true, s->wake.notify(parts_.loop);
  replica_->stop();
  changed_.notify(parts_.loop);
  work_.notify(parts_.loop);
}
Task<void> Manager::join() {
  for (const char* method :
       {kRaftMethod, kStateMethod, kProposeMethod, kIndexMethod, kAttachMethod, kSessionMethod})
    co_await parts_.transport.unserve(method);
  co_await scope_.join();
}

void Manager::schedule_tick() {
  if (stopping_) return;
  if (tick_timer_) parts_.loop.cancel(*tick_timer_);
  const uint64_t now = ms(parts_.loop.now()), due = replica_->next_tick_ms(now);
  tick_timer_ = parts_.loop.call_after(std::chrono::milliseconds(due - now), [this] {
    tick_timer_.reset();
    replica_->tick(ms(parts_.loop.now()));
    schedule_tick();
  });
}

Result<> Manager::apply(raft::Index index, const std::string& bytes) {
  TRY(const Command command, decode_command(bytes));
  if (on_command) on_command(store_, &command);
  auto applied = store_.apply(index, command);
  auto touched = std::exchange(store_.touched, {});
  if (leading_) {
    follow_nodes(touched[Kind::kNode]);
    board_.update(store_, touched);
    tell_concerned();
  }
  if (applied && on_applied) on_applied(store_);
  return applied;
}

// ---- what other managers say

Task<Result<std::string>> Manager::on_raft(Peer peer, std::string bytes) {
  CO_TRY(const auto messages, raft::decode_batch(bytes));
  for (const auto& given : messages) {
    raft::Message m = given;
    if (m.to != parts_.raft_id) continue;
    heard_[m.from] = parts_.loop.now();
    m.address = parts_.address_of(peer);  // until the configuration tells it
    for (const auto& s : replica_->configuration())
      if (s.id == m.from) m.address = s.address;
    replica_->receive(ms(parts_.loop.now()), m);
    schedule_tick();
  }
  co_return replica_->trouble();  // see log_error(); older releases send and expect an empty response
}

// ---- writes

std::string Manager::leader_address() const {
  const raft::Id id = replica_->leader_id();
  if (const auto& nodes = store_.by.raft_nodes(std::to_string(id)); !nodes.empty())
    return store_.node(*nodes.begin())->manager_address;
  for (const auto& s : replica_->configuration())
    if (id != 0 && s.id == id) return s.address;
  auto box = outbox_.find(id);
  return box == outbox_.end() ? "" : box->second.address;
}

Task<Result<>> Manager::propose_here(Command command) {
  struct State {
    Event done;
    std::optional<Result<raft::Index>> result;
  };
  auto state = std::make_shared<State>();
  Loop& loop = parts_.loop;
  replica_->propose(ms(loop.now()), encode(command), [state, &loop](Result<raft::Index> r) {
    state->result = std::move(r);
    state->done.notify(loop);
  });
  const MonoTime deadline = loop.now() + 20s;
  while (!state->result) {
    if (loop.now() >= deadline || stopping_) co_return fail(Code::kUnavailable, no_quorum_reason());
    (void)co_await state->done.wait(loop, deadline - loop.now());
  }
  if (*state->result) co_return Result<>{};
  Error& error = state->result->error();
  if (error.message == raft::kLostWrite && replica_->leader_id() == 0)
    error.message = no_quorum_reason() + " The request may or may not have taken effect.";
  co_return std::unexpected(std::move(error));
}

// The tables say what the command will meet once the writes that concern it are applied, those of the last
// leader among them.
Task<Result<>> Manager::propose_checked(Command command) {
  const References own = references_of(store_, command);
  if (own.empty()) co_return co_await propose_here(std::move(command));
  const auto crosses = [&own](const References& other) { return own.cross(other); };
  const MonoTime deadline = parts_.loop.now() + kCheckLimit;
  while (!replica_->ready() || std::ranges::any_of(under_way_, crosses)) {
    if (!replica_->leader()) co_return out_of_sequence();  // nothing is written: it may be made anew
    if (stopping_ || parts_.loop.now() >= deadline) co_return fail(Code::kUnavailable, no_quorum_reason());
    (void)co_await changed_.wait(parts_.loop, deadline - parts_.loop.now());
  }
  CO_TRYV(check_references(store_, command));
  const auto entry = under_way_.insert(under_way_.end(), own);
  auto done = co_await propose_here(std::move(command));
  under_way_.erase(entry);
  changed_.notify(parts_.loop);
  co_return done;
}

Task<Result<>> Manager::propose(Command command) {
  if (command.empty()) co_return Result<>{};
  const MonoTime deadline = parts_.loop.now() + 15s;
  for (;;) {
    if (stopping_) co_return fail(Code::kUnavailable, "this node is leaving the swarm");
    if (replica_->leader()) {
      co_await let_leader_plan();
      if (replica_->leader()) co_return co_await propose_checked(std::move(command));
      continue;
    }
    const std::string leader = leader_address();
    if (!leader.empty()) {
      auto reply = co_await parts_.transport.call(leader, kProposeMethod, encode(command), 10s);
      if (reply) {
        const uint64_t index = std::strtoull(reply->c_str(), nullptr, 10);
        while (store_.index < index && parts_.loop.now() < deadline && !stopping_)
          (void)co_await changed_.wait(parts_.loop, 500ms);
        if (store_.index < index)
          co_return fail(Code::kTimeout,
                         "the leader has committed the change, but this manager has not received it in time");
        co_return Result<>{};
      }
      if (reply.error().code == Code::kTimeout && !reply.error().message.contains("dial tcp"))
        co_return fail(Code::kTimeout, "The leader did not confirm the change in time (" +
                                           reply.error().message + "). It may still take effect." +
                                           describe_log_errors());
      // Only a refusal before anything was written may be tried again; the rest is the caller's to know.
      if (reply.error().code != Code::kUnavailable ||
          reply.error().message.find("not the leader") == std::string::npos) {
        if (reply.error().message.find("dial tcp") == std::string::npos)
          co_return std::unexpected(reply.error());
      }
    }
    if (parts_.loop.now() >= deadline) co_return fail(Code::kUnavailable, no_quorum_reason());
    (void)co_await changed_.wait(parts_.loop, 300ms);
  }
}

Task<Result<std::string>> Manager::on_propose(Peer, std::string bytes) {
  if (!replica_->leader()) co_return fail(Code::kUnavailable, "not the leader");
  CO_TRY(Command command, decode_command(bytes));
  co_await let_leader_plan();
  if (!replica_->leader()) co_return fail(Code::kUnavailable, "not the leader");
  command.time = parts_.loop.wall_now();  // one clock for all: times rise with the index
  CO_TRYV(co_await propose_checked(std::move(command)));
  co_return std::to_string(store_.index);
}

Task<Result<std::string>> Manager::on_index() {
  if (!replica_->ready()) co_return fail(Code::kUnavailable, "not the leader");
  co_return std::to_string(store_.index);
}

// A leader answers from its own store: for the length of an election timeout a deposed one may do so too, as
// SwarmKit's.
Task<Result<>> Manager::catch_up() {
  const MonoTime deadline = parts_.loop.now() + 5s;
  while (!stopping_) {
    if (replica_->ready()) co_return Result<>{};
    if (const std::string leader = leader_address(); !leader.empty() && !replica_->leader()) {
      if (auto reply = co_await parts_.transport.call(leader, kIndexMethod, "", 2s)) {
        const uint64_t index = std::strtoull(reply->c_str(), nullptr, 10);
        while (store_.index < index && parts_.loop.now() < deadline && !stopping_)
          (void)co_await changed_.wait(parts_.loop, 500ms);
        if (store_.index >= index) co_return Result<>{};
      }
    }
    if (parts_.loop.now() >= deadline) break;
    (void)co_await changed_.wait(parts_.loop, 100ms);
  }
  co_return fail(Code::kUnavailable, no_quorum_reason());
}

// ---- the leader's loop

// In this leader's memory, by its monotonic clock: no step of a wall clock makes a task stop early, or keeps
// it.
void Manager::note_draining() {
  const auto known = std::exchange(draining_, {});
  for (const auto& [service, ids] : store_.by.draining.all())
    for (const auto& id : ids) {
      auto it = known.find(id);
      draining_[id] = it == known.end() ? parts_.loop.now() : it->second;
    }
}

bool Manager::out_of_tables(const ClusterTask& task) const {
  if (auto since = draining_.find(task.meta.id);
      since != draining_.end() && parts_.loop.now() - since->second >= kDrainLimit)
    return true;
  // Tables without the task are those made from an index at or past the write that took it out.
  return confirmed_.reaches(task.meta.version) && (!round_.from || *round_.from > task.meta.version);
}

// The time of a status is when the leader heard of it: restarts and updates wait by it, and a worker's clock
// may be hours off.
void Manager::note_statuses(Command& command, WallTime now) {
  for (auto& [node_id, news] : std::exchange(statuses_, {}))
    for (auto& [task_id, status] : news) {
      const ClusterTask* t = store_.task(task_id);
      if (!t) continue;
      status.time = t->status.time;
      if (t->node_id != node_id || terminal(t->status.state) || status.state < t->status.state ||
          status == t->status)
        continue;  // a state never moves back
      ClusterTask next = *t;
      note_status(next, std::move(status), now);
      command.put(Kind::kTask, next);
    }
}

void Manager::note_nodes(Command& command, WallTime wall) {
  const MonoTime now = parts_.loop.now();
  const bool gives_up = now - lead_since_ >= grace();
  for (const Node& n : nodes_to_look_at()) {
    const std::string& id = n.meta.id;
    auto session = sessions_.find(id);
    const bool here = !left_.contains(id) && session != sessions_.end() && !is_silent(*session->second);
    Node next = n;
    if (here) {
      gone_since_.erase(id);
      next.state = NodeState::kReady, next.message.clear();
      if (!resting_.contains(id)) next.keeps_until = {};
      if (auto hello = hellos_.find(id); hello != hellos_.end()) {
        next.description = hello->second.description;
        if (!hello->second.address.empty()) next.address = hello->second.address;
        next.data_address = hello->second.data_address;
        if (hello->second.raft_id != 0 && hello->second.raft_id == next.raft_id)
          next.manager_address = hello->second.manager_address;
        hellos_.erase(hello);
      }
    } else {
      const auto [it, fresh] =
          gone_since_.try_emplace(id, session == sessions_.end() ? now : session->second->last_heard);
      if (now - it->second >= patience() && gives_up && n.state != NodeState::kDown)
        next.state = NodeState::kDown, next.message = "heartbeat failure";
      note_absence(next, wall);
    }
    if (resting_.contains(id) && n.keeps_until == WallTime{}) next.keeps_until = wall + kSinglesStay;
    if (n.spec.role == NodeRole::kWorker && n.raft_id != 0 && !is_member(n.raft_id))
      next.raft_id = 0, next.manager_address.clear();  // demoted, and could not say so itself
    if (n.raft_id != 0) {  // a follower answers every heartbeat; who was silent when this manager was elected
                           // is gone until it speaks
      const Duration silence = now - heard_[n.raft_id];
      const bool responds = silence < 1s || (silence < 3s && heard_[n.raft_id] >= lead_since_);
      next.reachable = n.raft_id == parts_.raft_id || (responds && log_error(n.raft_id).empty());
    }
    if (next.keeps_until != n.keeps_until || next.state != n.state || next.reachable != n.reachable ||
        next.message != n.message || !(next.description == n.description) || next.address != n.address ||
        next.data_address != n.data_address || next.manager_address != n.manager_address ||
        next.raft_id != n.raft_id)
      command.put(Kind::kNode, next);
  }
}

Command Manager::step(WallTime now) {
  Command command;
  command.time = now;
  note_statuses(command, now);
  note_nodes(command, now);
  if (!command.empty()) return command;  // news first: what follows from them is decided on the next turn
  note_draining();
  const Situation situation{[this](const ClusterTask& t) { return out_of_tables(t); },
                            [this](const ClusterTask& t) { return next_has_image(t); }};
  Plan plan = planner_->plan(now, parts_.entropy, situation);
  due_ = plan.due;
  return plan.command.empty() ? further_steps(now, situation) : std::move(plan.command);
}

Command Manager::further_steps(WallTime now, const Situation& situation) {
  if (parts_.loop.now() < next_steps_) return {};
  next_steps_ = parts_.loop.now() + kStepPause;
  scope_.spawn(look_tag_up());
  Plan plan = planner_->further(
      now, parts_.entropy, [&](Draft& draft) { take_steps(draft, situation, findings_, parts_.loop.now()); });
  if (plan.due) plan.due = std::max(*plan.due, now + kStepPause);
  if (plan.due && (!due_ || *plan.due < *due_)) due_ = plan.due;
  return std::move(plan.command);
}

Task<void> Manager::look_tag_up() {
  if (asking_registry_ || !parts_.digest_of) co_return;
  const auto question = findings_.tags.next_question(store_, parts_.loop.wall_now(), parts_.loop.now());
  if (!question) co_return;
  asking_registry_ = std::make_shared<Halt>();
  const auto digest = co_await parts_.digest_of(question->image, question->registry_auth, asking_registry_);
  asking_registry_.reset();
  findings_.tags.finish_lookup(question->image, digest);
  if (!digest)
    log::warn("msg=\"failed to resolve a followed tag\" image={} error=\"{}\"", question->image,
              digest.error().message);
}

// A plan is void once anything else is written. So it is made when no write is on its way, and those that
// come meanwhile wait: for a few milliseconds, until the plan is in the log. Where the disk or the other
// managers take their time, nobody waits for that.
Task<void> Manager::quieten() {
  planning_ = true;
  const MonoTime limit = parts_.loop.now() + kPlanLimit;
  while (replica_->ready() && !stopping_ && replica_->applied() < replica_->last_index() &&
         parts_.loop.now() < limit)
    (void)co_await changed_.wait(parts_.loop, limit - parts_.loop.now());
}

Task<void> Manager::let_leader_plan() {
  if (planning_) (void)co_await planned_.wait(parts_.loop, kPlanLimit);
}

Task<void> Manager::lead() {
  planner_ = std::make_unique<Planner>(store_);
  planner_->follow(store_);
  lead_since_ = parts_.loop.now();
  meet_nodes();
  gone_since_.clear(), draining_.clear();
  board_.rebuild(store_);
  log::info("msg=\"this node is now the swarm leader\" node={} term={}", parts_.node_id, replica_->term());
  while (replica_->ready() && !stopping_) {
    co_await quieten();
    if (!replica_->ready() || stopping_) break;
    const WallTime now = parts_.loop.wall_now();
    const auto news = statuses_;
    const auto greetings = hellos_;
    const auto stirred = stirred_;
    Command command = step(now);
    planning_ = false;
    planned_.notify(parts_.loop);  // they go on after this one is in the log
    if (!command.empty()) {
      command.base_index = store_.index;
      auto done = co_await propose_checked(std::move(command));  // a rollback names secrets again
      if (!done) {                                               // what was heard is not lost with the plan
        for (const auto& [node, statuses] : news)
          for (const auto& [task, status] : statuses) statuses_[node].try_emplace(task, status);
        for (const auto& [node, hello] : greetings) hellos_.try_emplace(node, hello);
        stirred_.insert(stirred.begin(), stirred.end());
        if (done.error().code == Code::kConflict) continue;
        log::warn("msg=\"failed to commit the leader's changes; retrying\" error=\"{}\"",
                  done.error().message);
        co_await parts_.loop.sleep(100ms);
      }
      continue;
    }
    scope_.spawn(tend_members());
    std::optional<Duration> left = 2s;
    if (due_) left = std::min<Duration>(*left, std::max<Duration>(*due_ - now, 10ms));
    const MonoTime found = lead_since_ + grace();
    for (const auto& [id, since] : gone_since_)
      if (const Duration due = std::max(since + patience(), found) - parts_.loop.now(); due > 0s)
        left = std::min(*left, due);
    (void)co_await work_.wait(parts_.loop, left);
    co_await parts_.loop.sleep(10ms);  // news come in flocks
  }
  planner_.reset();
  resting_.clear();  // another leader hears from now on who rests
  left_.clear();
  fetches_.clear();
  findings_ = {};
  leading_ = false;
  for (auto& [id, s] : sessions_) s->stream->cancel();
  planning_ = false;
  planned_.notify(parts_.loop);
  log::info("msg=\"this node is no longer the swarm leader\" node={}", parts_.node_id);
}

}  // namespace panal
