// Implements `docker swarm leave`.
#include "base/log.h"
#include "node/join_messages.h"
#include "node/swarm_node.h"

namespace panal {

static constexpr Duration kAbortRoleChangeTimeout = 25s;  // Longer than one call to a manager.

// A role change retries forever if no leader accepts it, for example after the node was removed.
Task<void> SwarmNode::abort_role_change() {
  aborting_ = true;
  const MonoTime deadline = deps_.loop.now() + kAbortRoleChangeTimeout;
  while (changing_role_ && deps_.loop.now() < deadline) co_await deps_.loop.sleep(50ms);
  aborting_ = false;
}

Task<Result<>> SwarmNode::leave(bool force) {
  if (join_attempt_ || !joining_error_.empty()) {  // The join has not taken effect yet.
    join_attempt_.reset();
    joining_error_.clear();
    co_return Result<>{};
  }
  if (!is_active()) co_return fail(Code::kUnavailable, "This node is not part of a swarm");
  if (lock_error() && !force)
    co_return fail(Code::kUnavailable,
                   "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this "
                   "message.");
  if (force && !busy_) co_await abort_role_change();
  if (busy_ || changing_role_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  if (manager_ && !force) {
    size_t voters = 0;
    for (const auto& s : manager_->replica().configuration()) voters += s.role == raft::Role::kVoter;
    std::string text = "You are attempting to leave the swarm on a node that is participating as a manager. ";
    if (voters <= 1)
      text +=
          "Removing the last manager erases all current state of the swarm. Use `--force` to ignore this "
          "message.";
    else
      text += "Removing this node leaves " + std::to_string(voters - 1) + " managers out of " +
              std::to_string(voters) +
              ". Without a Raft quorum your swarm will be inaccessible. The only way to restore a swarm that "
              "has lost consensus is to reinitialize it with `--force-new-cluster`. Use `--force` to "
              "suppress this message.";
    co_return fail(Code::kUnavailable, text);
  }
  busy_ = true;
  if (manager_ && manager_->replica().configuration().size() > 1) {
    // A manager that leaves voluntarily removes itself from the Raft group, so that the others keep their
    // quorum.
    const MemberRequest removal{identity_.raft_id, "", true};
    bool notified = false;
    Scope scope;
    auto notify = [&]() -> Task<void> {
      auto done = co_await call_leader("/panal.Join/Manager", encode_json(removal));
      notified = done.has_value();
    };
    if (manager_->replica().leader_id() != 0) {
      scope.spawn(notify());
      co_await scope.join();
    }
    if (!notified) log::warn("msg=\"left the swarm without notifying the other managers\"");
  }
  co_await deps_.executor.withdraw();
  co_await stop_components();
  // As in Docker, the containers are killed without a grace period.
  Scope removals;
  const auto remove = [this](std::string container) -> Task<void> {
    (void)co_await deps_.executor.remove(std::move(container));
  };
  for (const auto& [task, container] : deps_.executor.task_containers()) removals.spawn(remove(container));
  co_await removals.join();
  co_await notify_leave();
  deps_.executor.call_leader = nullptr;
  co_await deps_.executor.leave();
  clear_identity();
  auto removed = remove_state_files();
  busy_ = false;
  co_return removed;
}

}  // namespace panal
