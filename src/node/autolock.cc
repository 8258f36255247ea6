// Autolock: a manager's keys open with the swarm's unlock key only, which the managers know while they run.
// After a restart somebody has to bring it. Until then containers run on, and this node takes no part.
#include "base/log.h"
#include "node/swarm_node.h"
#include "node/unlock_key.h"

namespace panal {

static constexpr Duration kTryAgain = 2s, kRenewSoon = 5s;

static Error is_locked() {
  return {Code::kUnavailable,
          "Swarm is encrypted and needs to be unlocked before it can be used. Please use \"docker swarm "
          "unlock\" to unlock it."};
}

std::optional<Error> SwarmNode::lock_error() const {
  if (!active() || !parts_.vault->locked()) return std::nullopt;
  return is_locked();
}

// ---- what the managers have agreed on

Result<> SwarmNode::follow_lock(const ClusterSettings& wanted) {
  if (!parts_.vault->is_news(wanted.unlock_key, wanted.meta.version)) return {};
  const bool locked_before = parts_.vault->locks(), locks = !wanted.unlock_key.empty();
  TRYV(parts_.vault->lock_with(wanted.unlock_key, wanted.meta.version));
  log::info("msg=\"{}\"", locks ? "autolock enabled: this manager will require the unlock key after a restart"
                                : "autolock disabled: this manager will start without an unlock key");
  if (auto saved = save_identity(); !saved)
    log::warn("msg=\"failed to re-encrypt the node's private key\" error=\"{}\"", saved.error().message);
  if (locks && !locked_before) {  // whoever could read the disk may have the certificate's key
    renew_at_ = parts_.loop.wall_now();
    watch_certificate(kRenewSoon);
  }
  return {};
}

void SwarmNode::keep_lock(const ClusterSettings& wanted) {
  if (!manager_) return;  // not for long any more
  const auto followed = follow_lock(wanted);
  if (followed || stopping_ || std::exchange(locking_later_, true)) return;
  log::error("msg=\"failed to apply the new unlock key; retrying\" error=\"{}\"", followed.error().message);
  scope_.spawn(lock_later());
}

Task<void> SwarmNode::lock_later() {
  do co_await parts_.loop.sleep(kTryAgain);
  while (manager_ && !stopping_ && !follow_lock(manager_->store().cluster));
  locking_later_ = false;
}

// ---- after a restart

Task<Result<>> SwarmNode::unlock(std::string given) {
  if (!lock_error()) {
    if (!manager_) co_return std::unexpected(not_manager());
    co_return fail(Code::kConflict, "swarm is not locked");
  }
  if (busy_)
    co_return fail(Code::kUnavailable,
                   "another swarm init, join, leave or restore is in progress on this node: try again when "
                   "it has finished");
  CO_TRY(const std::string key, read_unlock_key(given));
  if (auto unlocked = parts_.vault->unlock(key); !unlocked) {
    if (unlocked.error().code != Code::kForbidden) co_return unlocked;
    co_return fail(Code::kInvalid, "swarm could not be unlocked: invalid key provided");
  }
  busy_ = true;
  co_await stop_parts();
  busy_ = false;
  if (stopping_) co_return fail(Code::kUnavailable, "the daemon is shutting down");
  auto taken = take_up_part();
  if (!taken) {  // to be tried again
    parts_.vault->forget();
    (void)parts_.vault->open();
    start_worker();
  }
  co_return taken;
}

}  // namespace panal
