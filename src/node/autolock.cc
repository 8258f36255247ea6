// Implements autolock. A manager's files are encrypted with the swarm's unlock key, which only running
// managers know. After a restart, a user must supply the key; until then, containers keep running but the
// node does not connect to the swarm.
#include "base/log.h"
#include "node/swarm_node.h"
#include "node/unlock_key.h"

namespace panal {

static constexpr Duration kAutolockRetryInterval = 2s, kRenewAfterLockDelay = 5s;

static Error swarm_locked_error() {
  return {Code::kUnavailable,
          "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm "
          "unlock\" to unlock it."};
}

std::optional<Error> SwarmNode::lock_error() const {
  if (!is_active() || !deps_.vault->locked()) return std::nullopt;
  return swarm_locked_error();
}

// ---- Applying the swarm's setting

Result<> SwarmNode::apply_unlock_key(const ClusterSettings& settings) {
  if (!deps_.vault->is_newer_unlock_key(settings.unlock_key, settings.meta.version)) return {};
  const bool was_enabled = deps_.vault->requires_unlock_key(), enabled = !settings.unlock_key.empty();
  TRYV(deps_.vault->set_unlock_key(settings.unlock_key, settings.meta.version));
  log::info("msg=\"{}\"", enabled
                              ? "autolock enabled: this manager will require the unlock key after a restart"
                              : "autolock disabled: this manager will start without an unlock key");
  if (auto saved = save_identity(); !saved)
    log::warn("msg=\"failed to re-encrypt the node's private key\" error=\"{}\"", saved.error().message);
  if (enabled && !was_enabled) {  // The old private key was readable on disk.
    renew_at_ = deps_.loop.wall_now();
    schedule_renewal_check(kRenewAfterLockDelay);
  }
  return {};
}

void SwarmNode::reconcile_autolock(const ClusterSettings& settings) {
  if (!manager_) return;  // The manager is stopping.
  const auto applied = apply_unlock_key(settings);
  if (applied || stopping_ || std::exchange(retrying_autolock_, true)) return;
  log::error("msg=\"failed to apply the new unlock key; retrying\" error=\"{}\"", applied.error().message);
  scope_.spawn(retry_autolock());
}

Task<void> SwarmNode::retry_autolock() {
  do co_await deps_.loop.sleep(kAutolockRetryInterval);
  while (manager_ && !stopping_ && !apply_unlock_key(manager_->store().cluster));
  retrying_autolock_ = false;
}

// ---- Unlocking after a restart

Task<Result<>> SwarmNode::unlock(std::string input) {
  if (!lock_error()) {
    if (!manager_) co_return std::unexpected(not_manager_error());
    co_return fail(Code::kConflict, "swarm is not locked");
  }
  if (busy_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  CO_TRY(const std::string key, parse_unlock_key(input));
  if (auto unlocked = deps_.vault->unlock(key); !unlocked) {
    if (unlocked.error().code != Code::kForbidden) co_return unlocked;
    co_return fail(Code::kInvalid, "swarm could not be unlocked: invalid key provided");
  }
  busy_ = true;
  co_await stop_components();
  busy_ = false;
  if (stopping_) co_return fail(Code::kUnavailable, "the daemon is shutting down");
  auto resumed = resume_membership();
  if (!resumed) {  // Lock again, so that the user can retry.
    deps_.vault->reset();
    (void)deps_.vault->open();
    start_agent();
  }
  co_return resumed;
}

}  // namespace panal
