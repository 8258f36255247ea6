#include "engine/images/deferred_sync.h"

#include "base/log.h"

namespace panal {

// Build steps and layers arrive in bursts, and the delay lets one sync cover many of them.
static constexpr auto kSyncDelay = 2s;

void DeferredSync::schedule(Record kind, std::string id, std::function<void()> on_synced) {
  pending_[{kind, std::move(id)}] = std::move(on_synced);
  if (!std::exchange(running_, true)) scope_.spawn(run());
}

Task<void> DeferredSync::run() {
  while (!pending_.empty()) {
    co_await loop_.sleep(kSyncDelay);
    const auto batch = std::exchange(pending_, {});
    if (const auto synced = co_await files_.sync(); !synced) {
      log::error("failed to sync image data to disk; recent images may be lost if the host crashes",
                 {{"error", synced.error().message}});
      continue;
    }
    // A record that was scheduled again during the sync has newer files, which this sync may have missed.
    for (const auto& [record, on_synced] : batch)
      if (!pending_.contains(record)) on_synced();
  }
  running_ = false;
}

}  // namespace panal
