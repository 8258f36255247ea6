#include "raft/snapshot_sender.h"

#include <algorithm>

namespace panal::raft {

// The limit for the log that is retained during a download.
static constexpr size_t kMaxRetainedLogBytes = 256 << 20;
static constexpr uint64_t kOfferTimeoutMs = 60'000;

void SnapshotSender::offer(Message message, const Snapshot& latest) {
  // An offer retains the log, so a peer gets none until it has responded.
  if (!deps_.last_seen_ms.contains(message.to)) return;
  Snapshot& offered = offers_.try_emplace(message.to, latest).first->second;
  // Offer the latest snapshot if the follower already has the old one, or if the log after it is gone.
  if (deps_.core.match_index(message.to).value_or(0) >= offered.index || !deps_.log.at(offered.index))
    offered = latest;
  message.snapshot = offered;
  message.snapshot.is_chunked = true;
  deps_.send(std::move(message));
}

std::shared_ptr<const SnapshotFile> SnapshotSender::offered_file_at(Index index) const {
  for (const auto& [id, offered] : offers_)
    if (offered.index == index) return offered.file;
  return nullptr;
}

void SnapshotSender::expire_offers(uint64_t now_ms) {
  std::erase_if(offers_, [&](const auto& entry) {
    const auto& [id, offered] = entry;
    const auto match = deps_.core.match_index(id);
    // Withdraw the offer if the core no longer tracks the follower, if the follower has caught up with the
    // snapshot, or if it has been silent for too long.
    if (!match || *match >= offered.index || now_ms > deps_.last_seen_ms.at(id) + kOfferTimeoutMs)
      return true;
    // Otherwise, it stays while the log entries that it retains are within the limit.
    size_t bytes = 0;
    for (Index i = std::max(offered.index, deps_.log.start); i <= deps_.core.last_index(); ++i)
      bytes += deps_.log.at(i)->data.size();
    return bytes > kMaxRetainedLogBytes;
  });
}

std::optional<Index> SnapshotSender::oldest_offer() const {
  std::optional<Index> oldest;
  for (const auto& [id, offered] : offers_) oldest = std::min(oldest.value_or(offered.index), offered.index);
  return oldest;
}

}  // namespace panal::raft
