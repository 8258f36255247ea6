#include "node/role_manager.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static constexpr Duration kRoleChangeRetryDelay = 2s;
static constexpr Duration kAbortRoleChangeTimeout = 25s;  // Longer than one call to a manager.

void RoleManager::set_desired_role(NodeRole role) {
  desired_role_ = role;
  reconcile();
}

void RoleManager::reconcile() {
  // No change starts while another operation changes the node's identity, or while the manager's start has
  // failed and is being retried.
  if (stopping_ || !desired_role_ || deps_.identity.lock().is_held() || deps_.host.is_retrying()) return;
  if (!has_role(*desired_role_)) deps_.background.spawn(change_role(*desired_role_));
}

Task<void> RoleManager::abort() {
  deps_.client.set_aborting(true);
  const MonoTime deadline = deps_.loop.now() + kAbortRoleChangeTimeout;
  while (deps_.identity.lock().changing_certificate && deps_.loop.now() < deadline)
    co_await deps_.loop.sleep(50ms);
  deps_.client.set_aborting(false);
}

// Returns true if every step of the change to this role is complete.
bool RoleManager::has_role(NodeRole role) const {
  const Membership& membership = deps_.identity.membership();
  if (membership.role != role || !deps_.identity.is_certified_as(role)) return false;
  // A demotion is complete once the manager has stopped and autolock is off.
  if (role == NodeRole::kWorker) return !deps_.host.manager() && !deps_.vault.requires_unlock_key();

  // Check the leader's list as well, because a removed member never sees the removal in its own log.
  const auto is_self = [&](const auto& manager) { return manager.first == membership.node_id; };
  return deps_.client.is_raft_member() && std::ranges::any_of(membership.managers, is_self);
}

Task<void> RoleManager::change_role(NodeRole role) {
  const bool is_new_role = deps_.identity.membership().role != role;
  deps_.identity.lock().changing_certificate = true;
  const auto changed = co_await (role == NodeRole::kManager ? become_manager() : become_worker());
  deps_.identity.lock().changing_certificate = false;

  if (changed && is_new_role) log::info("role changed", {{"role", name_of(role)}});
  if (!changed) {
    log::warn("failed to change this node's role; retrying",
              {{"role", name_of(role)}, {"error", changed.error().message}});
    co_await deps_.loop.sleep(kRoleChangeRetryDelay);
  }
  // This retries a failed change, or follows a role that the leader has assigned in the meantime.
  if (!changed || desired_role_ != role) reconcile();
}

Task<Result<>> RoleManager::become_manager() {
  CO_TRYV(co_await ensure_certificate(NodeRole::kManager));
  if (!deps_.host.manager()) {
    CO_TRYV(deps_.files.remove_tree(deps_.raft_dir));  // A new member starts with an empty log.
    deps_.host.assign_raft_id();
    CO_TRYV(deps_.identity.save());
    CO_TRYV(deps_.host.start(RaftStartMode::kJoin));
  }
  CO_TRYV(deps_.listener.listen());
  co_return co_await deps_.client.join_raft_group();
}

Task<Result<>> RoleManager::become_worker() {
  if (deps_.host.manager()) {
    CO_TRYV(co_await deps_.client.leave_raft_group());
    co_await deps_.host.stop();
    // Save this first, so that a crash in the next steps restarts a worker.
    deps_.identity.membership().raft_id = 0;
    CO_TRYV(deps_.identity.save());
    if (const auto removed = deps_.files.remove_tree(deps_.raft_dir); !removed)
      log::error(
          "failed to delete the Raft state after demotion; delete it manually, because it contains the "
          "swarm's secrets",
          {{"path", deps_.raft_dir}, {"error", removed.error().message}});
  }

  CO_TRYV(co_await ensure_certificate(NodeRole::kWorker));
  // Autolock applies only to managers. An empty key turns it off.
  if (deps_.vault.requires_unlock_key()) CO_TRYV(deps_.vault.set_unlock_key("", /*version=*/0));
  co_return deps_.listener.listen();
}

Task<Result<>> RoleManager::ensure_certificate(NodeRole role) {
  if (deps_.identity.membership().role == role && deps_.identity.is_certified_as(role)) co_return Result<>{};
  co_return co_await deps_.renewer.renew(role);
}

}  // namespace panal
