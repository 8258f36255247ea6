#include "node/autolock.h"

#include "base/log.h"

namespace panal {

static constexpr Duration kAutolockRetryInterval = 2s;

void Autolock::reconcile() {
  const ManagerPtr& manager = deps_.host.manager();
  if (!manager) return;  // The manager is stopping.
  const auto applied = apply(manager->store().cluster);
  if (applied || retry_timer_.is_pending()) return;
  log::error("failed to apply the new unlock key; retrying", {{"error", applied.error().message}});
  schedule_retry();
}

void Autolock::schedule_retry() {
  retry_timer_.start(kAutolockRetryInterval, [this] {
    if (deps_.host.manager() && !apply(deps_.host.manager()->store().cluster)) schedule_retry();
  });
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

}  // namespace panal
