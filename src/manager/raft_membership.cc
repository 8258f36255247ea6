#include "manager/raft_membership.h"

#include <algorithm>

#include "base/log.h"
#include "manager/leader_errors.h"

namespace panal {

static constexpr int kMaxNodeUpdateRetries = 10;
static constexpr Duration kQuorumPollInterval = 20ms;

Task<Result<>> RaftMembership::update_member(std::string node_id, raft::Server server, bool remove) {
  const auto has_same_id = [&](const auto& entry) {
    return entry.first != node_id && entry.second.raft_id == server.id;
  };
  if (std::ranges::any_of(raft_.store().nodes, has_same_id))
    co_return fail(Code::kForbidden, "this Raft ID belongs to another node");
  std::optional<AsyncMutex::Guard> removal_lock;
  if (remove) {
    removal_lock.emplace(co_await voters_mutex_.lock(loop_));
    CO_TRYV(co_await confirm_quorum_without(server.id));
  }

  // A leader never removes itself; it transfers leadership first. With two voters, the remaining one would
  // become leader without a new term, and one term could have two leaders.
  if (remove && server.id == raft_.id()) {
    co_await step_down();
    co_return redirect_to_leader(raft_.leader_address());
  }

  CO_TRYV(co_await update_node(std::move(node_id), server, remove));
  co_return co_await raft_.change_member(std::move(server), remove);
}

// Sets or clears the node's Raft ID and manager address, retrying after a concurrent write to the node.
Task<Result<>> RaftMembership::update_node(std::string node_id, raft::Server server, bool remove) {
  for (int attempt = 0;; ++attempt) {
    const Node* stored = raft_.store().node(node_id);
    if (!stored) co_return fail(Code::kForbidden, "node " + node_id + " is not part of this swarm");
    if (!remove && stored->spec.role != NodeRole::kManager)
      co_return fail(Code::kConflict, "node " + node_id + " is not a manager");

    Node node = *stored;
    if (!remove) {
      node.raft_id = server.id;
      node.manager_address = server.address;
    } else if (node.raft_id == server.id) {
      node.raft_id = 0;
      node.manager_address.clear();
    }
    if (node.raft_id == stored->raft_id && node.manager_address == stored->manager_address)
      co_return Result<>{};

    Command command;
    command.time = loop_.wall_now();
    command.put(Kind::kNode, std::move(node), stored->meta.version);
    const auto appended = co_await raft_.append(std::move(command));
    // A concurrent write fails with kInvalid. After a success, the next iteration finds nothing to change.
    if (!appended && (appended.error().code != Code::kInvalid || attempt == kMaxNodeUpdateRetries))
      co_return appended;
  }
}

// Waits until a majority of the voters other than `id` has sent a new message. A manager still counts as
// responsive for a few seconds after its failure, and a removal that relied on it would leave the swarm
// without a leader. The wait ends with an error once too few count as responsive.
Task<Result<>> RaftMembership::confirm_quorum_without(raft::Id id) {
  const MonoTime start_time = loop_.now();
  while (raft_.is_leader()) {
    std::vector<MemberHealth> members = raft_.member_health();
    if (!can_remove_member(members, id))
      co_return fail(Code::kUnavailable,
                     "raft: member cannot be removed, because removing it may result in loss of quorum");
    for (MemberHealth& member : members)
      member.is_responsive &= member.id == raft_.id() || raft_.peers().last_seen(member.id) > start_time;
    if (can_remove_member(members, id)) co_return Result<>{};
    co_await loop_.sleep(kQuorumPollInterval);
  }
  co_return redirect_to_leader(raft_.leader_address());
}

// Removes a member without a manager node, unless its node is promoted again during the quorum check.
Task<Result<>> RaftMembership::remove_obsolete_member(raft::Server server) {
  CO_TRYV(co_await confirm_quorum_without(server.id));
  if (has_manager_node(server.id)) co_return Result<>{};
  co_return co_await raft_.change_member(std::move(server), /*remove=*/true);
}

// Transfers leadership to the available voter with the longest log, if there is one.
Task<void> RaftMembership::step_down() {
  raft::Id successor = 0;
  raft::Index best_match = 0;
  for (const MemberHealth& member : raft_.member_health()) {
    if (member.id == raft_.id() || !member.is_voter || !member.is_available()) continue;
    // Two demoted managers that the quorum still needs would pass the leadership back and forth.
    if (!has_manager_node(raft_.id()) && !has_manager_node(member.id)) continue;
    if (const auto match = raft_.replica().match_index(member.id); match && *match >= best_match) {
      successor = member.id;
      best_match = *match;
    }
  }
  if (successor == 0) co_return;
  const bool transferred = co_await raft_.transfer_leadership(successor);
  log::debug("leadership transfer finished", {{"raft_id", successor}, {"succeeded", transferred}});
}

// A manager that has left keeps its role until a user demotes it, but it has no raft_id.
Result<> RaftMembership::check_can_demote(const Node& node) const {
  size_t managers = 0;
  size_t members = 0;
  size_t reachable = 0;
  for (const auto& [id, other] : raft_.store().nodes) {
    if (other.spec.role != NodeRole::kManager) continue;
    ++managers;
    if (other.raft_id == 0) continue;
    ++members;
    // Count the other members that are ready and can write their Raft log.
    reachable +=
        other.state == NodeState::kReady && id != node.meta.id && raft_.log_error(other.raft_id).empty();
  }

  if (managers <= 1)
    return fail(
        Code::kInvalid,
        "rpc error: code = FailedPrecondition desc = attempting to demote the last manager of the swarm");
  // The reachable managers must be a majority of the members that remain.
  if (node.raft_id != 0 && reachable < (members - 1) / 2 + 1)
    return fail(Code::kInvalid,
                "rpc error: code = FailedPrecondition desc = can't remove member from the raft: this would "
                "result in a loss of quorum");
  return {};
}

bool RaftMembership::has_manager_node(raft::Id id) const {
  const Store& store = raft_.store();
  const auto is_manager = [&](const std::string& node_id) {
    return store.node(node_id)->spec.role == NodeRole::kManager;
  };
  return std::ranges::any_of(store.indexes.nodes_by_raft_id(std::to_string(id)), is_manager);
}

// Returns the member's address from its node object, or null if that is uncertain. A member that is in
// contact must have reported the same address. A standby cannot make contact until the leader knows its
// address, so without a report, it suffices that its node is ready.
const std::string* RaftMembership::current_address(raft::Id id) const {
  const Store& store = raft_.store();
  const auto& node_ids = store.indexes.nodes_by_raft_id(std::to_string(id));
  const Node* node = node_ids.empty() ? nullptr : store.node(*node_ids.begin());
  if (!node || node->manager_address.empty()) return nullptr;
  const std::string* reported = raft_.reported_address(id);
  const bool is_confirmed = reported ? *reported == node->manager_address : node->state == NodeState::kReady;
  return is_confirmed ? &node->manager_address : nullptr;
}

// Returns the member's new address if it has moved, and otherwise null. If two members claim one address,
// neither gets it, or the leader would pass it back and forth.
const std::string* RaftMembership::new_address_of(const raft::Server& server) const {
  const std::string* address = current_address(server.id);
  if (!address || *address == server.address) return nullptr;
  const auto claims_it_too = [&](const raft::Server& other) {
    const std::string* claimed = other.id == server.id ? nullptr : current_address(other.id);
    return claimed && *claimed == *address;
  };
  return std::ranges::any_of(raft_.replica().configuration(), claims_it_too) ? nullptr : address;
}

// Returns the first change that is due: removing a member without a manager node, promoting a standby that
// has caught up, recording a member's new address, or adding a ready manager as a standby.
std::optional<RaftMembership::MemberChange> RaftMembership::next_change() const {
  for (const raft::Server& server : raft_.replica().configuration()) {
    const bool is_obsolete = server.id != raft_.id() && !has_manager_node(server.id);
    if (is_obsolete && can_remove_member(raft_.member_health(), server.id)) return MemberChange{server, true};
    if (raft_.is_promotable(server)) return MemberChange{{server.id, server.address, raft::Role::kVoter}};
    if (const std::string* address = new_address_of(server))
      return MemberChange{{server.id, *address, server.role}};
  }

  const Store& store = raft_.store();
  for (const auto& [raft_id, node_ids] : store.indexes.nodes_by_raft_id.all())
    for (const auto& node_id : node_ids) {
      const Node& node = *store.node(node_id);
      if (node.spec.role == NodeRole::kManager && node.state == NodeState::kReady &&
          !raft_.find_member(node.raft_id))
        return MemberChange{{node.raft_id, node.manager_address, raft::Role::kStandby}};
    }
  return std::nullopt;
}

Task<void> RaftMembership::reconcile() {
  if (std::exchange(reconciling_, true)) co_return;
  const auto lock = co_await voters_mutex_.lock(loop_);
  if (const auto change = next_change()) {
    const auto changed = co_await (change->remove ? remove_obsolete_member(change->server)
                                                  : raft_.change_member(change->server, /*remove=*/false));
    // The next call retries a failed change.
    if (!changed)
      log::debug("failed to change a Raft member",
                 {{"raft_id", change->server.id}, {"error", changed.error().message}});
  } else if (!has_manager_node(raft_.id())) {
    // This leader's node was demoted or removed. The next leader removes it from the group.
    co_await step_down();
  }
  reconciling_ = false;
}

}  // namespace panal
