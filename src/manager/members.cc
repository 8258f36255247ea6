// Reconciles the Raft group with the store. A node with the manager role and a raft_id belongs to the group,
// first as a standby and, once its log has caught up, as a voter. The leader removes every member without
// such a node, even if the member is down.
#include <algorithm>

#include "manager/manager.h"

namespace panal {

static uint64_t monotonic_millis(MonoTime t) { return static_cast<uint64_t>(t.time_since_epoch() / 1ms); }

Task<Result<>> Manager::change_member(raft::Server server, bool remove) {
  Loop& loop = deps_.loop;
  const MonoTime deadline = loop.now() + 30s;
  for (;;) {
    struct State {
      Event done;
      std::optional<Result<raft::Index>> result;
    };
    auto state = std::make_shared<State>();
    replica_->change(monotonic_millis(loop.now()), server, remove, [state, &loop](Result<raft::Index> r) {
      state->result = std::move(r);
      state->done.notify(loop);
    });
    while (!state->result && loop.now() < deadline && !stopping_) (void)co_await state->done.wait(loop, 1s);
    if (!state->result)
      co_return fail(Code::kTimeout,
                     "the managers did not confirm the membership change within 30 seconds; check them with "
                     "docker node ls");
    if (*state->result) co_return Result<>{};
    if (state->result->error().code != Code::kConflict || loop.now() >= deadline)
      co_return std::unexpected(state->result->error());
    co_await loop.sleep(200ms);
  }
}

Task<bool> Manager::transfer_leadership() {
  raft::Id successor = 0;
  raft::Index best_match = 0;
  for (const auto& s : replica_->configuration())
    if (const auto match = replica_->match_index(s.id); s.id != deps_.raft_id &&
                                                        s.role == raft::Role::kVoter && match &&
                                                        *match >= best_match && can_vote(s.id)) {
      successor = s.id;
      best_match = *match;
    }
  if (successor == 0) co_return false;
  replica_->transfer(monotonic_millis(deps_.loop.now()), successor);
  const MonoTime deadline = deps_.loop.now() + 2s;
  while (replica_->is_leader() && deps_.loop.now() < deadline)
    (void)co_await changed_.wait(deps_.loop, 100ms);
  co_return !replica_->is_leader();
}

Task<Result<>> Manager::update_member(std::string node_id, raft::Server server, bool remove) {
  if (std::ranges::any_of(store_.nodes,
                          [&](const auto& n) { return n.first != node_id && n.second.raft_id == server.id; }))
    co_return fail(Code::kForbidden, "this Raft ID belongs to another node");
  if (remove && !can_remove(server.id))
    co_return fail(Code::kUnavailable,
                   "raft: member cannot be removed, because removing it may result in loss of quorum");
  // A leader never removes itself; it transfers leadership first. With two voters, the remaining one would
  // become leader without a new term, and one term could have two leaders.
  if (remove && server.id == deps_.raft_id) {
    (void)co_await transfer_leadership();
    co_return fail(Code::kUnavailable, "not the leader: " + leader_address());
  }
  for (int attempt = 0;; ++attempt) {
    const Node* found = store_.node(node_id);
    if (!found) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
    Node n = *found;
    if (!remove && n.spec.role != NodeRole::kManager)
      co_return fail(Code::kConflict, "node " + node_id + " is not a manager");
    if (!remove) {
      n.raft_id = server.id;
      n.manager_address = server.address;
    } else if (n.raft_id == server.id) {
      n.raft_id = 0;
      n.manager_address.clear();
    }
    if (n.raft_id == found->raft_id && n.manager_address == found->manager_address) break;
    Command command;
    command.time = deps_.loop.wall_now();
    command.put(Kind::kNode, std::move(n), found->meta.version);
    if (auto done = co_await append_command(std::move(command));
        !done && (done.error().code != Code::kInvalid || attempt == 10))
      co_return std::unexpected(done.error());
  }
  co_return co_await change_member(std::move(server), remove);
}

// A manager that has left keeps its role until a user demotes it, but it has no raft_id.
Result<> Manager::check_can_demote(const Node& node) const {
  size_t managers = 0, members = 0, reachable = 0;
  for (const auto& [id, n] : store_.nodes) {
    if (n.spec.role != NodeRole::kManager) continue;
    ++managers;
    if (n.raft_id == 0) continue;
    ++members;
    reachable += n.state == NodeState::kReady && id != node.meta.id && log_error(n.raft_id).empty();
  }
  if (managers <= 1)
    return fail(
        Code::kInvalid,
        "rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm");
  if (node.raft_id != 0 && reachable < (members - 1) / 2 + 1)
    return fail(Code::kInvalid,
                "rpc error: code = FailedPrecondition desc = can't remove member from the raft: this would "
                "result in a loss of quorum");
  return {};
}

std::vector<std::string> Manager::other_addresses() const {
  std::vector<std::string> out;
  for (const auto& s : replica_->configuration())
    if (s.id != deps_.raft_id) out.push_back(s.address);
  return out;
}

bool Manager::is_voter() const {
  return std::ranges::any_of(replica_->configuration(), [&](const raft::Server& s) {
    return s.id == deps_.raft_id && s.role == raft::Role::kVoter;
  });
}

bool Manager::is_member(raft::Id id) const {
  return std::ranges::any_of(replica_->configuration(), [&](const raft::Server& s) { return s.id == id; });
}

bool Manager::is_unresponsive(raft::Id id) const {
  const auto last_seen = peer_last_seen_.find(id);
  return id != deps_.raft_id &&
         (last_seen == peer_last_seen_.end() || deps_.loop.now() - last_seen->second >= 3s);
}

// Returns true if a majority of the remaining voters can vote.
bool Manager::can_remove(raft::Id id) const {
  size_t remaining = 0, available = 0;
  bool is_voting = false;
  for (const auto& s : replica_->configuration()) {
    if (s.role != raft::Role::kVoter) continue;
    if (s.id == id)
      is_voting = true;
    else {
      ++remaining;
      available += can_vote(s.id);
    }
  }
  return !is_voting || available > remaining / 2;
}

bool Manager::is_caught_up(const raft::Server& server) const {
  const auto match = replica_->match_index(server.id);
  return server.role == raft::Role::kStandby && match && *match + 8 >= replica_->last_index();
}

bool Manager::has_manager_node(raft::Id id) const {
  return std::ranges::any_of(
      store_.indexes.nodes_by_raft_id(std::to_string(id)),
      [&](const std::string& node) { return store_.node(node)->spec.role == NodeRole::kManager; });
}

std::optional<Manager::MemberChange> Manager::next_member_change() const {
  for (const auto& server : replica_->configuration()) {
    if (server.id != deps_.raft_id && !has_manager_node(server.id) && can_remove(server.id))
      return MemberChange{server, true};
    if (is_caught_up(server)) return MemberChange{{server.id, server.address, raft::Role::kVoter}, false};
  }
  for (const auto& [raft_id, nodes] : store_.indexes.nodes_by_raft_id.all())
    for (const auto& id : nodes)
      if (const Node* n = store_.node(id);
          n->spec.role == NodeRole::kManager && n->state == NodeState::kReady && !is_member(n->raft_id))
        return MemberChange{{n->raft_id, n->manager_address, raft::Role::kStandby}, false};
  return std::nullopt;
}

Task<void> Manager::reconcile_members() {
  if (changing_members_) co_return;
  const auto change = next_member_change();
  // A leader whose node was demoted or removed steps down, and the next leader removes it.
  const bool must_step_down = !change && !has_manager_node(deps_.raft_id);
  if (!change && !must_step_down) co_return;
  changing_members_ = true;
  if (must_step_down)
    (void)co_await transfer_leadership();
  else
    (void)co_await change_member(change->server, change->remove);
  changing_members_ = false;
}

}  // namespace panal
