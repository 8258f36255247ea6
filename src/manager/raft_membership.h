// Keeps the Raft group consistent with the store. A node with the manager role and a raft_id belongs to the
// group, first as a standby and, once its log has caught up, as a voter. The leader removes every member
// without such a node, even if the member is down, unless the removal would cost the quorum.
#pragma once
#include "io/async_mutex.h"
#include "manager/raft_node.h"

namespace panal {

class RaftMembership {
 public:
  RaftMembership(Loop& loop, RaftNode& raft) : loop_(loop), raft_(raft) {}

  // Adds a node to the managers or removes it, first in the store and then in the Raft group. Leader only.
  // Instead of removing itself, the leader steps down and fails with a redirect.
  Task<Result<>> update_member(std::string node_id, raft::Server server, bool remove);
  // Makes at most one change to the group, and does nothing while an earlier call is running. Leader only.
  Task<void> reconcile();
  // Fails if the remaining managers would lose their quorum without this node.
  Result<> check_can_demote(const Node& node) const;

 private:
  struct MemberChange {
    raft::Server server;
    bool remove = false;
  };

  Task<Result<>> update_node(std::string node_id, raft::Server server, bool remove);
  Task<Result<>> confirm_quorum_without(raft::Id id);
  Task<Result<>> remove_obsolete_member(raft::Server server);
  Task<void> step_down();
  bool has_manager_node(raft::Id id) const;
  const std::string* current_address(raft::Id id) const;
  const std::string* new_address_of(const raft::Server& server) const;
  std::optional<MemberChange> next_change() const;

  Loop& loop_;
  RaftNode& raft_;
  // Serializes removals and promotions, so that the voters do not change after a quorum check.
  AsyncMutex voters_mutex_;
  bool reconciling_ = false;
};

}  // namespace panal
