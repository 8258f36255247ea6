// The steps in which a snapshot changes a replica's state: its own snapshot compacts the log, and one from
// the leader replaces the log. The core sees only complete snapshots.
#include <algorithm>

#include "base/log.h"
#include "raft/replica.h"

namespace panal::raft {

// ---- Taking a snapshot

void Replica::maybe_start_snapshot() {
  // An entry can be committed before it is on the local disk. The snapshot waits until the log has caught up.
  if (failed_ || applied_ > durable_) return;
  // The position in the configuration staggers large snapshots, so that the managers do not all write at
  // once.
  const auto self = std::ranges::find(configuration_, id_, &Server::id);
  const size_t position =
      self == configuration_.end() ? 0 : static_cast<size_t>(self - configuration_.begin());
  if (!snapshot_taker_.is_due(applied_, snapshot_, retention().snapshot_every, position)) return;
  // The entry is missing only if the current snapshot covers it, in which case no new one is needed.
  if (const Entry* last = entry(applied_))
    snapshot_taker_.start({applied_, last->term, configuration_, configuration_index_});
}

// Makes a written snapshot the current one, and drops the entries that it covers.
void Replica::commit_snapshot(Result<Snapshot> written) {
  if (written)
    if (const auto saved = disk_.save_snapshot(*written, /*reset=*/false); !saved)
      written = fail(saved.error());
  if (!written) {
    log::warn("failed to create a Raft snapshot", {{"error", written.error().message}});
    // Retry after an eighth of the snapshot interval.
    snapshot_taker_.postpone_until(applied_ + retention().snapshot_every / 8 + 1);
    return;
  }
  run(now_ms_, [this, saved_snapshot = std::move(*written)](Effects& out) -> Result<> {
    if (snapshot_ && snapshot_->index >= saved_snapshot.index) return {};  // A newer one was installed.
    const uint32_t trailing = trailing_entries(saved_snapshot.index);
    TRYV(core_->snapshot_taken(now_ms_, saved_snapshot, trailing, out));
    // Entries that were applied while the snapshot was being written count toward the next one.
    snapshot_taker_.clear_applied_bytes();
    for (Index i = saved_snapshot.index + 1; i <= applied_; ++i)
      snapshot_taker_.add_applied_bytes(entry(i)->data.size());
    // The old snapshot and entries are freed in the background, because freeing hundreds of megabytes would
    // block the event loop.
    struct Garbage {
      std::optional<Snapshot> snapshot;
      std::vector<Entry> entries;
    };
    const auto garbage = std::make_shared<Garbage>();
    garbage->snapshot = std::exchange(snapshot_, saved_snapshot);
    // Drop the entries that the snapshot covers, except the last `trailing` of them.
    if (saved_snapshot.index > trailing && saved_snapshot.index - trailing >= log_.start) {
      const Index drop = saved_snapshot.index - trailing;
      const auto end = log_.entries.begin() + static_cast<long>(drop - log_.start + 1);
      garbage->entries.assign(std::move_iterator(log_.entries.begin()), std::move_iterator(end));
      log_.entries.erase(log_.entries.begin(), end);
      log_.start = drop + 1;
      disk_.drop_prefix(drop);
    }
    disk_.run_in_background([garbage] { *garbage = {}; }, [] {});
    return {};
  });
}

// Returns how many entries before the snapshot to keep: the configured number, plus those after any snapshot
// that a follower is downloading.
uint32_t Replica::trailing_entries(Index snapshot) {
  Index first = snapshot - std::min<Index>(snapshot, retention().trailing);
  snapshot_sender_.expire_offers(now_ms_);
  if (const auto offered = snapshot_sender_.oldest_offer()) first = std::min(first, *offered - 1);
  return static_cast<uint32_t>(snapshot - first);
}

std::shared_ptr<const SnapshotFile> Replica::snapshot_file_at(Index index) const {
  if (snapshot_ && snapshot_->index == index) return snapshot_->file;
  return snapshot_sender_.offered_file_at(index);
}

// ---- Receiving a snapshot

Result<> SnapshotDownload::add_chunk(const std::string& chunk) {
  TRYV(builder->add_chunk(chunk));
  TRYV(writer->add_chunk(chunk));
  ++next_chunk;
  return {};
}
Result<> SnapshotDownload::finish() {
  TRY(snapshot.file, writer->finish());
  return {};
}

// Handles an install message whose state this replica must download. The leader repeats its offer with every
// heartbeat. The first offer starts the download, and the core receives one only when the download is
// complete or unnecessary.
void Replica::handle_snapshot_offer(uint64_t now_ms, const Message& message) {
  const Snapshot& offered = message.snapshot;
  if (failed_ || message.term < core_->term()) return;
  const Entry* e = entry(offered.index);
  Message forwarded = message;
  if ((snapshot_ && snapshot_->index >= offered.index) || (e && e->term == offered.term)) {
    forwarded.snapshot.is_chunked = false;  // No download is needed; the core responds.
  } else if (applied_ >= offered.index) {
    // The offer is outdated, because this replica has already applied everything in it.
    return;
  } else if (!download_ || download_->from != message.from || download_->snapshot.index != offered.index) {
    download_ = std::make_shared<SnapshotDownload>();
    download_->snapshot = offered;
    download_->snapshot.is_chunked = false;
    download_->from = message.from;
    download_->address = message.address;
    download_->writer = disk_.start_snapshot_file(offered);
    download_->builder = machine_.make_snapshot_builder();
    if (on_snapshot_offer) on_snapshot_offer(download_);
    return;
  } else if (!download_->complete) {
    return;
  } else {
    forwarded.snapshot = download_->snapshot;
  }
  run(now_ms, [this, forwarded = std::move(forwarded)](Effects& out) {
    return core_->receive(now_ms_, forwarded, out);
  });
}

// Replaces the state and the whole log with a snapshot from the leader. If the disk rejects the snapshot,
// this fails without changing either of them.
Result<> Replica::install(uint64_t now_ms, Snapshot snapshot) {
  const bool was_downloaded = download_ && snapshot.file && download_->snapshot.file == snapshot.file;
  auto builder = was_downloaded ? download_->builder : machine_.make_snapshot_builder();
  // A snapshot without a file came in a single message, so its state has not been parsed yet.
  if (!snapshot.file)
    if (auto added = builder->add_chunk(snapshot.data); !added) {
      fail_stop(added.error().message);
      return added;
    }
  // The log is about to be discarded, so appends that are still being written must not count as durable.
  ++epoch_;
  snapshot_taker_.cancel();
  TRY(snapshot.file, disk_.save_snapshot(snapshot, /*reset=*/true));
  snapshot.data.clear();
  if (download_) download_->builder.reset();
  download_.reset();
  machine_.install_snapshot(*builder);
  // Free the old state in the background.
  const auto old = std::make_shared<std::shared_ptr<StateMachine::SnapshotBuilder>>(std::move(builder));
  disk_.run_in_background([old] { old->reset(); }, [] {});
  log_.entries.clear();
  log_.start = snapshot.index + 1;
  applied_ = snapshot.index;
  durable_ = snapshot.index;
  configuration_ = snapshot.configuration;
  configuration_index_ = snapshot.configuration_index;
  snapshot_ = snapshot;
  snapshot_taker_.clear_applied_bytes();
  Effects effects;
  if (auto installed = core_->snapshot_installed(now_ms, snapshot, effects); !installed)
    fail_stop(installed.error().message);
  else
    apply_effects(now_ms, effects);
  return {};
}

}  // namespace panal::raft
