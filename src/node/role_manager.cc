#include "node/role_manager.h"

#include "base/log.h"

namespace panal {

static constexpr Duration kRoleChangeRetryDelay = 2s;
static constexpr Duration kAbortRoleChangeTimeout = 25s;  // Longer than one call to a manager.

RoleManager::RoleManager(Deps deps) : deps_(deps) {
  deps_.agent.assignments_received.subscribe_permanently([this](const Assignments& assignments) {
    desired_role_ = assignments.role;
    reconcile();
  });
  deps_.renewer.renewal_ended.subscribe_permanently([this] { reconcile(); });
  deps_.host.recovered.subscribe_permanently([this] { reconcile(); });
}

// A change is postponed during another operation on the membership, and while the manager's start is retried.
void RoleManager::reconcile() {
  if (deps_.stop.is_cancelled() || !desired_role_ || deps_.host.is_retrying() || has_role(*desired_role_))
    return;
  if (deps_.identity.request(membership::Request::kChangeRole))
    deps_.background.spawn(change_role(*desired_role_));
}

Task<void> RoleManager::abort() {
  deps_.client.set_aborting(true);
  const auto has_ended = [this] { return !deps_.identity.state().is_changing_certificate(); };
  (void)co_await poll_until(deps_.loop, 50ms, has_ended, kAbortRoleChangeTimeout);
  deps_.client.set_aborting(false);
}

// Returns true if every step of the change to this role is complete.
bool RoleManager::has_role(NodeRole role) const {
  const Membership& membership = deps_.identity.membership();
  if (membership.role != role || !deps_.identity.is_certified_as(role)) return false;
  // A demotion is complete once the manager has stopped and autolock is off.
  if (role == NodeRole::kWorker) return !deps_.host.manager() && !deps_.vault.requires_unlock_key();

  // Check the leader's list as well, because a removed member never sees the removal in its own log.
  return deps_.host.is_raft_member() && membership.address_of_manager(membership.node_id);
}

Task<void> RoleManager::change_role(NodeRole role) {
  const bool is_new_role = deps_.identity.membership().role != role;
  const auto changed = co_await (role == NodeRole::kManager ? become_manager() : become_worker());
  deps_.identity.observe(membership::Finished{});

  if (changed && is_new_role) log::info("role changed", {{"role", name_of(role)}});
  if (!changed) {
    log::warn("failed to change this node's role; retrying",
              {{"role", name_of(role)}, {"error", changed.error().message}});
    (void)co_await sleep_unless_cancelled(deps_.loop, kRoleChangeRetryDelay, deps_.stop);
  }
  // This retries a failed change, or follows a role that the leader has assigned in the meantime.
  if (!changed || desired_role_ != role) reconcile();
}

Task<Result<>> RoleManager::become_manager() {
  CO_TRYV(co_await ensure_certificate(NodeRole::kManager));
  if (!deps_.host.manager()) {
    CO_TRYV(deps_.files->remove_tree(raft_dir(deps_.dir)));  // A new member starts with an empty log.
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
  }
  // Save this first, so that a crash in the next steps restarts a worker.
  deps_.identity.observe(membership::RaftIdChanged{0});
  if (deps_.identity.has_unsaved_changes()) CO_TRYV(deps_.identity.save());
  remove_raft_log(*deps_.files, deps_.dir);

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
