#include "raft/snapshot_sender.h"

#include <algorithm>

#include "base/log.h"

namespace panal::raft {

// The limits for the log that is retained during a download, and for a snapshot in a single message.
static constexpr size_t kMaxRetainedLogBytes = 256 << 20, kMaxLegacySnapshotBytes = 60 << 20;
static constexpr uint64_t kOfferTimeoutMs = 60'000;

void SnapshotSender::set_supports_chunks(Id peer, bool supports_chunks) {
  if (supports_chunks)
    chunk_capable_.insert(peer);
  else
    chunk_capable_.erase(peer);
}

void SnapshotSender::offer(uint64_t now_ms, Message message, const Snapshot& latest) {
  if (!chunk_capable_.contains(message.to)) return send_in_one_message(now_ms, std::move(message), latest);
  Snapshot& offered = offers_.try_emplace(message.to, latest).first->second;
  // Offer the latest snapshot if the follower already has the old one, or if the log after it is gone.
  if (deps_.core.match_index(message.to).value_or(0) >= offered.index || !deps_.log.at(offered.index))
    offered = latest;
  message.snapshot = offered;
  message.snapshot.is_chunked = true;
  deps_.send(std::move(message));
}

// Sends the snapshot in one message to a manager of release 0.3.0 or older. This is expensive for both sides,
// so it is rate-limited by size.
void SnapshotSender::send_in_one_message(uint64_t now_ms, Message message, const Snapshot& latest) {
  const auto file = latest.file;
  if (now_ms < next_legacy_snapshot_ms_[message.to]) return;
  // Wait one second plus the time that the transfer takes at 10 MB/s.
  next_legacy_snapshot_ms_[message.to] = now_ms + 1000 + file->bytes() / 10'000;
  if (file->bytes() > kMaxLegacySnapshotBytes) {
    log::warn("the Raft snapshot is too large for a manager that runs an older release; upgrade that manager",
              {{"address", message.address}, {"bytes", file->bytes()}});
    return;
  }
  message.snapshot = latest;
  message.snapshot.file.reset();
  struct Work {
    std::shared_ptr<StateMachine::SnapshotBuilder> builder;
    Message message;
    bool serialized = false;
  };
  const auto work = std::make_shared<Work>(deps_.machine.make_snapshot_builder(), std::move(message));
  // Another thread merges the chunks. The result is sent only if this replica still leads in the same term.
  deps_.disk.run_in_background(
      [work, file] {
        for (size_t i = 0; i < file->chunk_count(); ++i)
          if (auto chunk = file->read(i); !chunk || !work->builder->add_chunk(*chunk)) return;
        work->message.snapshot.data = work->builder->serialize();
        work->serialized = true;
      },
      [this, alive = std::weak_ptr<char>(alive_), work] {
        if (!alive.expired() && work->serialized && deps_.is_leader() &&
            deps_.core.term() == work->message.term)
          deps_.send(std::move(work->message));
      });
}

std::shared_ptr<const SnapshotFile> SnapshotSender::offered_file_at(Index index) const {
  for (const auto& [id, offered] : offers_)
    if (offered.index == index) return offered.file;
  return nullptr;
}

// Each offer's follower has a last_seen_ms entry, because it has announced that it supports chunks.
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
