#include "manager/manager.h"

#include "base/log.h"
#include "node/network_attachments.h"
#include "raft/codec.h"
#include "store/rules.h"
#include "swarm/orchestrator/service_update.h"
#include "swarm/policy/policy_runner.h"

namespace panal {

static constexpr Duration kDrainTimeout = 5s, kPlanningTimeout = 500ms;
static constexpr Duration kReferenceCheckTimeout = 5s;  // Half of a follower's timeout for a forwarded write.
// Between two runs of the policies that service labels enable.
static constexpr Duration kPolicyInterval = 1s;
static constexpr const char *kProposeMethod = "/panal.Manager/Propose",
                            *kIndexMethod = "/panal.Manager/Index",
                            *kSessionMethod = "/panal.Dispatcher/Session";

static uint64_t to_millis(MonoTime t) { return static_cast<uint64_t>(t.time_since_epoch() / 1ms); }

Manager::Manager(Deps parts) : deps_(std::move(parts)) {
  replica_ = std::make_unique<raft::Replica>(
      deps_.make_core(), deps_.raft_id, *deps_.disk, *this, [this](raft::Message m) { send(std::move(m)); },
      deps_.retention);
  replica_->on_progress = [this] {
    schedule_tick();
    const Progress now{replica_->applied(), replica_->leader_id(), replica_->is_ready(),
                       replica_->has_failed(),
                       std::ranges::any_of(replica_->configuration(),
                                           [this](const raft::Server& s) { return is_caught_up(s); })};
    if (std::exchange(progress_, now) == now) return;  // Only a heartbeat.
    changed_.notify(deps_.loop);
    if (replica_->is_ready() && !leading_ && !stopping_) {
      leading_ = true;
      scope_.spawn(run_leader_loop());
    }
    work_.notify(deps_.loop);
  };
  replica_->on_snapshot_offer = [this](std::shared_ptr<raft::SnapshotDownload> offered) {
    if (!stopping_) scope_.spawn(download_snapshot(std::move(offered)));
  };
}
Manager::~Manager() = default;

Result<> Manager::start(StartMode mode) {
  const uint64_t now = to_millis(deps_.loop.now());
  raft::Configuration first;
  if (mode == StartMode::kBootstrap) first = {{deps_.raft_id, deps_.address, raft::Role::kVoter}};
  if (auto started = mode == StartMode::kForceNew ? replica_->start_alone(now, deps_.address)
                                                  : replica_->start(now, first);
      !started) {
    shutdown();
    return started;
  }
  deps_.transport.serve(kRaftMethod, {"manager"},
                        [this](Peer p, std::string b) { return on_raft(std::move(p), std::move(b)); });
  deps_.transport.serve(kProposeMethod, {"manager"},
                        [this](Peer p, std::string b) { return on_propose(std::move(p), std::move(b)); });
  deps_.transport.serve(kIndexMethod, {"manager"}, [this](Peer, std::string) { return on_index(); });
  deps_.transport.serve(kSnapshotMethod, {"manager"},
                        [this](Peer, std::string request) { return on_snapshot_chunk(std::move(request)); });
  deps_.transport.serve(kAttachMethod, {"manager", "worker"},
                        [this](Peer p, std::string b) { return on_attach(std::move(p), std::move(b)); });
  deps_.transport.serve_stream(kSessionMethod, {"manager", "worker"},
                               [this](Peer p, RpcStream& s) { return on_session(std::move(p), s); });
  return {};
}

void Manager::shutdown() {
  stopping_ = true;
  if (tag_lookup_) tag_lookup_->cancel();
  if (tick_timer_) deps_.loop.cancel(*std::exchange(tick_timer_, std::nullopt));
  for (auto& [id, s] : sessions_) {
    s->stream->cancel();
    s->ended = true;
    s->wake.notify(deps_.loop);
  }
  replica_->stop();
  changed_.notify(deps_.loop);
  work_.notify(deps_.loop);
}
Task<void> Manager::join() {
  for (const char* method :
       {kRaftMethod, kSnapshotMethod, kProposeMethod, kIndexMethod, kAttachMethod, kSessionMethod})
    co_await deps_.transport.stop_serving(method);
  co_await scope_.join();
}

void Manager::schedule_tick() {
  if (stopping_) return;
  if (tick_timer_) deps_.loop.cancel(*tick_timer_);
  const uint64_t now = to_millis(deps_.loop.now()), due = replica_->next_tick_ms(now);
  tick_timer_ = deps_.loop.call_after(std::chrono::milliseconds(due - now), [this] {
    tick_timer_.reset();
    replica_->tick(to_millis(deps_.loop.now()));
    schedule_tick();
  });
}

Result<> Manager::apply(raft::Index index, const std::string& bytes) {
  TRY(const Command command, decode_command(bytes));
  if (on_command) on_command(store_, &command);
  auto applied = store_.apply(index, command);
  auto touched = std::exchange(store_.touched, {});
  if (leading_) {
    on_nodes_changed(touched[Kind::kNode]);
    assignments_.update(store_, touched);
    notify_affected();
  }
  if (applied && on_applied) on_applied(store_);
  return applied;
}

// ---- Raft messages

Task<Result<std::string>> Manager::on_raft(Peer peer, std::string bytes) {
  CO_TRY(const auto messages, raft::decode_batch(bytes));
  for (const auto& received : messages) {
    raft::Message m = received;
    if (m.to != deps_.raft_id) continue;
    peer_last_seen_[m.from] = deps_.loop.now();
    m.address = deps_.address_of(peer);  // Used until the sender is in the configuration.
    for (const auto& s : replica_->configuration())
      if (s.id == m.from) m.address = s.address;
    replica_->receive(to_millis(deps_.loop.now()), m);
    schedule_tick();
  }
  co_return replica_->write_error();  // See log_error(). Older releases send and expect an empty response.
}

// ---- Writes

std::string Manager::leader_address() const {
  const raft::Id id = replica_->leader_id();
  if (const auto& nodes = store_.indexes.nodes_by_raft_id(std::to_string(id)); !nodes.empty())
    return store_.node(*nodes.begin())->manager_address;
  for (const auto& s : replica_->configuration())
    if (id != 0 && s.id == id) return s.address;
  auto box = outbox_.find(id);
  return box == outbox_.end() ? "" : box->second.address;
}

Task<Result<>> Manager::append_command(Command command) {
  struct State {
    Event done;
    std::optional<Result<raft::Index>> result;
  };
  auto state = std::make_shared<State>();
  Loop& loop = deps_.loop;
  replica_->propose(to_millis(loop.now()), encode(command), [state, &loop](Result<raft::Index> r) {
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
  if (error.message == raft::kLostWriteMessage && replica_->leader_id() == 0)
    error.message = no_quorum_reason() + " The request may or may not have taken effect.";
  co_return std::unexpected(std::move(error));
}

// Checks the command's references against the store. The check is valid only after all conflicting writes are
// applied, including those of the previous leader.
Task<Result<>> Manager::propose_checked(Command command) {
  const References references = references_of(store_, command);
  if (references.empty()) co_return co_await append_command(std::move(command));
  const auto conflicts = [&references](const References& other) { return references.conflicts_with(other); };
  const MonoTime deadline = deps_.loop.now() + kReferenceCheckTimeout;
  while (!replica_->is_ready() || std::ranges::any_of(in_flight_, conflicts)) {
    // Nothing was written, so the caller may retry.
    if (!replica_->is_leader()) co_return out_of_sequence();
    if (stopping_ || deps_.loop.now() >= deadline) co_return fail(Code::kUnavailable, no_quorum_reason());
    (void)co_await changed_.wait(deps_.loop, deadline - deps_.loop.now());
  }
  CO_TRYV(check_references(store_, command));
  const auto entry = in_flight_.insert(in_flight_.end(), references);
  auto done = co_await append_command(std::move(command));
  in_flight_.erase(entry);
  changed_.notify(deps_.loop);
  co_return done;
}

Task<Result<>> Manager::propose(Command command) {
  if (command.empty()) co_return Result<>{};
  const MonoTime deadline = deps_.loop.now() + 15s;
  for (;;) {
    if (stopping_) co_return fail(Code::kUnavailable, "this node is leaving the swarm");
    if (replica_->is_leader()) {
      co_await wait_for_planning();
      if (replica_->is_leader()) co_return co_await propose_checked(std::move(command));
      continue;
    }
    const std::string leader = leader_address();
    if (!leader.empty()) {
      auto response = co_await deps_.transport.call(leader, kProposeMethod, encode(command), 10s);
      if (response) {
        const uint64_t index = std::strtoull(response->c_str(), nullptr, 10);
        while (store_.index < index && deps_.loop.now() < deadline && !stopping_)
          (void)co_await changed_.wait(deps_.loop, 500ms);
        if (store_.index < index)
          co_return fail(Code::kTimeout,
                         "the leader has committed the change, but this manager has not received it in time");
        co_return Result<>{};
      }
      if (response.error().code == Code::kTimeout && !response.error().message.contains("dial tcp"))
        co_return fail(Code::kTimeout, "The leader did not confirm the change in time (" +
                                           response.error().message + "). It may still take effect." +
                                           describe_log_errors());
      // Retry only if the leader certainly wrote nothing. Any other error goes to the caller.
      if (response.error().code != Code::kUnavailable ||
          response.error().message.find("not the leader") == std::string::npos) {
        if (response.error().message.find("dial tcp") == std::string::npos)
          co_return std::unexpected(response.error());
      }
    }
    if (deps_.loop.now() >= deadline) co_return fail(Code::kUnavailable, no_quorum_reason());
    (void)co_await changed_.wait(deps_.loop, 300ms);
  }
}

Task<Result<std::string>> Manager::on_propose(Peer, std::string bytes) {
  if (!replica_->is_leader()) co_return fail(Code::kUnavailable, "not the leader");
  CO_TRY(Command command, decode_command(bytes));
  co_await wait_for_planning();
  if (!replica_->is_leader()) co_return fail(Code::kUnavailable, "not the leader");
  command.time = deps_.loop.wall_now();  // The leader's clock keeps times in log order.
  CO_TRYV(co_await propose_checked(std::move(command)));
  co_return std::to_string(store_.index);
}

Task<Result<std::string>> Manager::on_index() {
  if (!replica_->is_ready()) co_return fail(Code::kUnavailable, "not the leader");
  co_return std::to_string(store_.index);
}

// The leader serves reads from its own store. As in SwarmKit, a deposed leader may do so for up to one
// election timeout.
Task<Result<>> Manager::catch_up() {
  const MonoTime deadline = deps_.loop.now() + 5s;
  while (!stopping_) {
    if (replica_->is_ready()) co_return Result<>{};
    if (const std::string leader = leader_address(); !leader.empty() && !replica_->is_leader()) {
      if (auto response = co_await deps_.transport.call(leader, kIndexMethod, "", 2s)) {
        const uint64_t index = std::strtoull(response->c_str(), nullptr, 10);
        while (store_.index < index && deps_.loop.now() < deadline && !stopping_)
          (void)co_await changed_.wait(deps_.loop, 500ms);
        if (store_.index >= index) co_return Result<>{};
      }
    }
    if (deps_.loop.now() >= deadline) break;
    (void)co_await changed_.wait(deps_.loop, 100ms);
  }
  co_return fail(Code::kUnavailable, no_quorum_reason());
}

// ---- The leader loop

// Drain times use the leader's monotonic clock, so a wall clock step neither shortens nor extends a drain.
void Manager::track_draining() {
  const auto previous = std::exchange(draining_, {});
  for (const auto& [service, ids] : store_.indexes.draining_tasks.all())
    for (const auto& id : ids) {
      auto it = previous.find(id);
      draining_[id] = it == previous.end() ? deps_.loop.now() : it->second;
    }
}

bool Manager::is_drained(const ClusterTask& task) const {
  if (auto since = draining_.find(task.meta.id);
      since != draining_.end() && deps_.loop.now() - since->second >= kDrainTimeout)
    return true;
  // A node has dropped the task from its tables once it has acknowledged the write that started the drain.
  return acks_.all_acknowledged(task.meta.version) &&
         (!broadcast_.first_index || *broadcast_.first_index > task.meta.version);
}

// The leader stamps each status with its own time. Restart and update delays depend on it, and a worker's
// clock may be hours off.
void Manager::add_status_changes(Command& command, WallTime now) {
  for (auto& [node_id, pending_statuses] : std::exchange(statuses_, {}))
    for (auto& [task_id, status] : pending_statuses) {
      const ClusterTask* t = store_.task(task_id);
      if (!t) continue;
      status.time = t->status.time;
      if (t->node_id != node_id || is_terminal(t->status.state) || status.state < t->status.state ||
          status == t->status)
        continue;  // A task's state never moves backwards.
      ClusterTask next = *t;
      apply_task_status(next, std::move(status), now);
      command.put(Kind::kTask, next);
    }
}

void Manager::add_node_changes(Command& command, WallTime wall) {
  const MonoTime now = deps_.loop.now();
  const bool grace_over = now - leader_since_ >= election_grace();
  for (const Node& n : take_nodes_to_check()) {
    const std::string& id = n.meta.id;
    auto session = sessions_.find(id);
    const bool is_connected =
        !departed_nodes_.contains(id) && session != sessions_.end() && !is_timed_out(*session->second);
    Node next = n;
    if (is_connected) {
      disconnected_since_.erase(id);
      next.state = NodeState::kReady;
      next.message.clear();
      if (!restarting_nodes_.contains(id)) next.restart_grace_until = {};
      if (auto hello = hellos_.find(id); hello != hellos_.end()) {
        next.description = hello->second.description;
        if (!hello->second.address.empty()) next.address = hello->second.address;
        next.data_address = hello->second.data_address;
        if (hello->second.raft_id != 0 && hello->second.raft_id == next.raft_id)
          next.manager_address = hello->second.manager_address;
        hellos_.erase(hello);
      }
    } else {
      const auto [it, fresh] = disconnected_since_.try_emplace(
          id, session == sessions_.end() ? now : session->second->last_received);
      if (now - it->second >= heartbeat_timeout() && grace_over && n.state != NodeState::kDown) {
        next.state = NodeState::kDown;
        next.message = "heartbeat failure";
      }
      update_absent_node(next, wall);
    }
    if (restarting_nodes_.contains(id) && n.restart_grace_until == WallTime{})
      next.restart_grace_until = wall + kDaemonRestartGrace;
    if (n.spec.role == NodeRole::kWorker && n.raft_id != 0 && !is_member(n.raft_id)) {
      next.raft_id = 0;
      next.manager_address.clear();  // The node was demoted and could not report it.
    }
    // A follower responds to every heartbeat. One that was silent at the election counts as unreachable until
    // it responds.
    if (n.raft_id != 0) {
      const Duration silence = now - peer_last_seen_[n.raft_id];
      const bool responds = silence < 1s || (silence < 3s && peer_last_seen_[n.raft_id] >= leader_since_);
      next.reachable = n.raft_id == deps_.raft_id || (responds && log_error(n.raft_id).empty());
    }
    if (next.restart_grace_until != n.restart_grace_until || next.state != n.state ||
        next.reachable != n.reachable || next.message != n.message || !(next.description == n.description) ||
        next.address != n.address || next.data_address != n.data_address ||
        next.manager_address != n.manager_address || next.raft_id != n.raft_id)
      command.put(Kind::kNode, next);
  }
}

Command Manager::plan_next(WallTime now) {
  Command command;
  command.time = now;
  add_status_changes(command, now);
  add_node_changes(command, now);
  // Commit observations first, and plan from them in the next iteration.
  if (!command.empty()) return command;
  track_draining();
  const AgentProgress situation{[this](const ClusterTask& t) { return is_drained(t); },
                                [this](const ClusterTask& t) { return is_next_image_ready(t); }};
  Plan plan = planner_->plan(now, deps_.entropy, situation);
  next_plan_at_ = plan.deadline;
  return plan.command.empty() ? plan_policies(now, situation) : std::move(plan.command);
}

Command Manager::plan_policies(WallTime now, const AgentProgress& situation) {
  if (deps_.loop.now() < next_policy_run_) return {};
  next_policy_run_ = deps_.loop.now() + kPolicyInterval;
  scope_.spawn(resolve_followed_tag());
  Plan plan = planner_->plan_policies(now, deps_.entropy, [&](Draft& draft) {
    run_policies(draft, situation, policy_state_, deps_.loop.now());
  });
  if (plan.deadline) plan.deadline = std::max(*plan.deadline, now + kPolicyInterval);
  if (plan.deadline && (!next_plan_at_ || *plan.deadline < *next_plan_at_)) next_plan_at_ = plan.deadline;
  return std::move(plan.command);
}

Task<void> Manager::resolve_followed_tag() {
  if (tag_lookup_ || !deps_.resolve_digest) co_return;
  const auto lookup = policy_state_.tag_follower.next_lookup(store_, deps_.loop.wall_now(), deps_.loop.now());
  if (!lookup) co_return;
  tag_lookup_ = std::make_shared<CancelToken>();
  const auto digest = co_await deps_.resolve_digest(lookup->image, lookup->registry_auth, tag_lookup_);
  tag_lookup_.reset();
  policy_state_.tag_follower.finish_lookup(lookup->image, digest);
  if (!digest)
    log::warn("msg=\"failed to resolve a followed tag\" image={} error=\"{}\"", lookup->image,
              digest.error().message);
}

// Any other write invalidates a plan. The leader therefore plans when no write is in flight, and new writes
// wait for the few milliseconds until the plan is in the log. Both waits have a timeout, in case the disk or
// the followers are slow.
Task<void> Manager::drain_proposals() {
  planning_ = true;
  const MonoTime deadline = deps_.loop.now() + kPlanningTimeout;
  while (replica_->is_ready() && !stopping_ && replica_->applied() < replica_->last_index() &&
         deps_.loop.now() < deadline)
    (void)co_await changed_.wait(deps_.loop, deadline - deps_.loop.now());
}

Task<void> Manager::wait_for_planning() {
  if (planning_) (void)co_await planned_.wait(deps_.loop, kPlanningTimeout);
}

Task<void> Manager::run_leader_loop() {
  planner_ = std::make_unique<Planner>(store_);
  planner_->watch(store_);
  leader_since_ = deps_.loop.now();
  reset_node_tracking();
  disconnected_since_.clear();
  draining_.clear();
  assignments_.rebuild(store_);
  log::info("msg=\"this node is now the swarm leader\" node={} term={}", deps_.node_id, replica_->term());
  while (replica_->is_ready() && !stopping_) {
    co_await drain_proposals();
    if (!replica_->is_ready() || stopping_) break;
    const WallTime now = deps_.loop.wall_now();
    const auto pending_statuses = statuses_;
    const auto hellos = hellos_;
    const auto dirty = dirty_nodes_;
    Command command = plan_next(now);
    planning_ = false;
    planned_.notify(deps_.loop);  // Waiting writes resume after the plan is appended.
    if (!command.empty()) {
      command.base_index = store_.index;
      // A rollback can reference secrets again.
      auto done = co_await propose_checked(std::move(command));
      if (!done) {  // Keep the observations for the next attempt.
        for (const auto& [node, statuses] : pending_statuses)
          for (const auto& [task, status] : statuses) statuses_[node].try_emplace(task, status);
        for (const auto& [node, hello] : hellos) hellos_.try_emplace(node, hello);
        dirty_nodes_.insert(dirty.begin(), dirty.end());
        if (done.error().code == Code::kConflict) continue;
        log::warn("msg=\"failed to commit the leader's changes; retrying\" error=\"{}\"",
                  done.error().message);
        co_await deps_.loop.sleep(100ms);
      }
      continue;
    }
    scope_.spawn(reconcile_members());
    std::optional<Duration> timeout = 2s;
    if (next_plan_at_) timeout = std::min<Duration>(*timeout, std::max<Duration>(*next_plan_at_ - now, 10ms));
    const MonoTime grace_end = leader_since_ + election_grace();
    for (const auto& [id, since] : disconnected_since_)
      if (const Duration due = std::max(since + heartbeat_timeout(), grace_end) - deps_.loop.now(); due > 0s)
        timeout = std::min(*timeout, due);
    (void)co_await work_.wait(deps_.loop, timeout);
    co_await deps_.loop.sleep(10ms);  // Batch updates that arrive together.
  }
  planner_.reset();
  restarting_nodes_.clear();  // The next leader tracks these itself.
  departed_nodes_.clear();
  prefetches_.clear();
  policy_state_ = {};
  leading_ = false;
  for (auto& [id, s] : sessions_) s->stream->cancel();
  planning_ = false;
  planned_.notify(deps_.loop);
  log::info("msg=\"this node is no longer the swarm leader\" node={}", deps_.node_id);
}

}  // namespace panal
