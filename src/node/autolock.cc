#include "node/autolock.h"

#include "base/log.h"
#include "node/unlock_key.h"

namespace panal {

static constexpr Duration kAutolockRetryInterval = 2s;

void Autolock::reconcile() {
  const ManagerPtr& manager = deps_.host.manager();
  if (!manager) return;  // The manager is stopping.
  const auto applied = apply(manager->store().cluster);
  // One retry loop is enough, because each of its attempts reads the current settings.
  if (applied || stopping_ || std::exchange(retrying_, true)) return;
  log::error("failed to apply the new unlock key; retrying", {{"error", applied.error().message}});
  deps_.background.spawn(retry());
}

Task<void> Autolock::retry() {
  const ManagerPtr& manager = deps_.host.manager();  // A reference, so that it follows a demotion.
  do co_await deps_.loop.sleep(kAutolockRetryInterval);
  while (manager && !stopping_ && !apply(manager->store().cluster));
  retrying_ = false;
}

// Gives the vault the unlock key in `settings` if that is newer, and encrypts the node's private key again.
// An empty key turns autolock off.
Result<> Autolock::apply(const ClusterSettings& settings) {
  Vault& vault = deps_.vault;
  // A restarted manager replays older settings, whose keys must not replace the current one.
  if (!vault.is_newer_unlock_key(settings.unlock_key, settings.meta.version)) return {};
  const bool was_enabled = vault.requires_unlock_key();
  const bool is_enabled = !settings.unlock_key.empty();
  TRYV(vault.set_unlock_key(settings.unlock_key, settings.meta.version));
  log::info(is_enabled ? "autolock enabled: this manager will require the unlock key after a restart"
                       : "autolock disabled: this manager will start without an unlock key");

  if (const auto saved = deps_.identity.save(); !saved)
    log::warn("failed to re-encrypt the node's private key", {{"error", saved.error().message}});
  if (is_enabled && !was_enabled) deps_.renewer.schedule_soon();  // The old private key was readable on disk.
  return {};
}

Result<> Autolock::unlock(const std::string& input) {
  TRY(const std::string key, parse_unlock_key(input));
  auto unlocked = deps_.vault.unlock(key);
  if (!unlocked && unlocked.error().code == Code::kForbidden)
    return fail(Code::kInvalid, "swarm could not be unlocked: invalid key provided");
  return unlocked;
}

void Autolock::lock() {
  // The reset discards the decrypted keys. Opening the vault again finds them encrypted, so it is locked.
  deps_.vault.reset();
  (void)deps_.vault.open();  // The caller reports the error that made it lock again.
}

}  // namespace panal
