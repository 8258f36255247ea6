// Takes, sends and installs Raft snapshots. A snapshot is written in chunks in the background while the log
// continues. A follower that is too far behind downloads the chunks, and the leader retains the log after
// that snapshot until it has finished. libraft sees only complete snapshots.
#include <algorithm>

#include "base/log.h"
#include "raft/replica.h"

namespace panal::raft {

// The limits for the log that is retained during a download, and for a snapshot in a single message.
static constexpr size_t kMaxRetainedLogBytes = 256 << 20, kMaxLegacySnapshotBytes = 60 << 20;
static constexpr uint64_t kOfferTimeoutMs = 60'000;
static constexpr uint64_t kLargeStateBytes = 16 << 20;  // Takes tenths of a second to write.

// ---- Taking a snapshot

// With a large state, each manager delays its snapshot by a quarter of the interval more than the previous
// one. While one manager writes a snapshot, the disks of a majority are free for the log.
uint64_t Replica::snapshot_stagger() const {
  const uint64_t state_bytes = std::max(bytes_since_snapshot_, snapshot_ ? snapshot_->file->bytes() : 0);
  if (state_bytes < kLargeStateBytes) return 0;
  const auto self = std::ranges::find(configuration_, id_, &Server::id);
  return self == configuration_.end() ? 0 : static_cast<uint64_t>(self - configuration_.begin());
}

void Replica::maybe_start_snapshot() {
  const Index last = snapshot_ ? snapshot_->index : 0;
  if (failed_ || snapshot_job_ || applied_ > durable_) return;
  const uint64_t quarters = 4 + snapshot_stagger();
  if (applied_ < std::max(last + retention().snapshot_every * quarters / 4, no_snapshot_before_)) return;
  if (snapshot_ && bytes_since_snapshot_ < snapshot_->file->bytes() / 16 * quarters) return;
  const Entry* e = entry(applied_);
  if (!e) return;
  snapshot_job_ = std::make_shared<SnapshotJob>();
  snapshot_job_->snapshot = {applied_, e->term, configuration_, configuration_index_};
  snapshot_job_->source = machine_.begin_snapshot();
  snapshot_job_->writer = disk_.write_state(snapshot_job_->snapshot);
  write_chunk();
}

void Replica::write_chunk() {
  struct Work {
    std::function<std::string()> make_chunk;
    std::shared_ptr<SnapshotWriter> writer;
    Result<std::shared_ptr<const SnapshotFile>> done;
  };
  const auto work = std::make_shared<Work>(snapshot_job_->source->next_chunk(), snapshot_job_->writer);
  disk_.run_in_background(
      [work] {
        if (!work->make_chunk)
          work->done = work->writer->finish();
        else if (auto added = work->writer->add_chunk(work->make_chunk()); !added)
          work->done = std::unexpected(added.error());
      },
      [this, alive = std::weak_ptr<SnapshotJob>(snapshot_job_), work] {
        if (alive.expired() || failed_) return;
        if (!work->done) return abort_snapshot(work->done.error());
        if (work->make_chunk) return write_chunk();
        Snapshot snapshot = std::move(snapshot_job_->snapshot);
        snapshot.file = *work->done;
        snapshot_job_.reset();
        commit_snapshot(std::move(snapshot));
      });
}

void Replica::abort_snapshot(const Error& reason) {
  log::warn("failed to create a Raft snapshot", {{"error", reason.message}});
  snapshot_job_.reset();
  no_snapshot_before_ = applied_ + retention().snapshot_every / 8 + 1;
}

void Replica::commit_snapshot(Snapshot saved_snapshot) {
  if (auto saved = disk_.save_snapshot(saved_snapshot, false); !saved) return abort_snapshot(saved.error());
  run(now_ms_, [this, saved_snapshot = std::move(saved_snapshot)](Effects& out) -> Result<> {
    if (snapshot_ && snapshot_->index >= saved_snapshot.index) return {};  // A newer one was installed.
    const uint32_t trailing = trailing_entries(saved_snapshot.index);
    TRYV(core_->snapshot_taken(now_ms_, saved_snapshot, trailing, out));
    bytes_since_snapshot_ = 0;
    for (Index i = saved_snapshot.index + 1; i <= applied_; ++i)
      bytes_since_snapshot_ += entry(i)->data.size();
    // Freeing hundreds of megabytes would block the event loop.
    struct Garbage {
      std::optional<Snapshot> snapshot;
      std::vector<Entry> entries;
    };
    const auto garbage = std::make_shared<Garbage>();
    garbage->snapshot = std::exchange(snapshot_, saved_snapshot);
    if (saved_snapshot.index > trailing && saved_snapshot.index - trailing >= log_start_) {
      const Index drop = saved_snapshot.index - trailing;
      const auto end = log_.begin() + static_cast<long>(drop - log_start_ + 1);
      garbage->entries.assign(std::move_iterator(log_.begin()), std::move_iterator(end));
      log_.erase(log_.begin(), end);
      log_start_ = drop + 1;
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
  std::erase_if(offers_, [&](const auto& offered) {
    const auto& [id, offer] = offered;
    const auto match = core_->match_index(id);
    if (!match || *match >= offer.index || now_ms_ > last_seen_ms_[id] + kOfferTimeoutMs) return true;
    size_t bytes = 0;
    for (Index i = std::max(offer.index, log_start_); i <= last_index(); ++i) bytes += entry(i)->data.size();
    if (bytes > kMaxRetainedLogBytes) return true;
    first = std::min(first, offer.index - 1);
    return false;
  });
  return static_cast<uint32_t>(snapshot - first);
}

// ---- Sending a snapshot

std::shared_ptr<const SnapshotFile> Replica::snapshot_file_at(Index index) const {
  if (snapshot_ && snapshot_->index == index) return snapshot_->file;
  for (const auto& [id, offer] : offers_)
    if (offer.index == index) return offer.file;
  return nullptr;
}

// libraft requests this with every heartbeat until the follower has the snapshot.
void Replica::offer_snapshot(Message message) {
  if (!snapshot_) return;
  if (!chunk_capable_.contains(message.to)) return send_legacy_snapshot(std::move(message));
  Snapshot& offer = offers_.try_emplace(message.to, *snapshot_).first->second;
  // Offer the latest snapshot if the follower already has the old one, or if the log after it is gone.
  if (core_->match_index(message.to).value_or(0) >= offer.index || !entry(offer.index)) offer = *snapshot_;
  message.snapshot = offer;
  message.snapshot.is_chunked = true;
  send_(std::move(message));
}

// Sends the snapshot in one message to a manager of release 0.3.0 or older. This is expensive for both sides,
// so it is rate-limited by size.
void Replica::send_legacy_snapshot(Message message) {
  const auto file = snapshot_->file;
  if (now_ms_ < next_legacy_snapshot_ms_[message.to]) return;
  next_legacy_snapshot_ms_[message.to] = now_ms_ + 1000 + file->bytes() / 10'000;
  if (file->bytes() > kMaxLegacySnapshotBytes) {
    log::warn("the Raft snapshot is too large for a manager that runs an older release; upgrade that manager",
              {{"address", message.address}, {"bytes", file->bytes()}});
    return;
  }
  message.snapshot = *snapshot_;
  message.snapshot.file.reset();
  struct Work {
    std::shared_ptr<StateMachine::SnapshotBuilder> builder;
    Message message;
    bool serialized = false;
  };
  const auto work = std::make_shared<Work>(machine_.make_snapshot_builder(), std::move(message));
  disk_.run_in_background(
      [work, file] {
        for (size_t i = 0; i < file->chunk_count(); ++i)
          if (auto chunk = file->read(i); !chunk || !work->builder->add_chunk(*chunk)) return;
        work->message.snapshot.data = work->builder->serialize();
        work->serialized = true;
      },
      [this, alive = std::weak_ptr<char>(alive_), work] {
        if (!alive.expired() && work->serialized && is_leader() && core_->term() == work->message.term)
          send_(std::move(work->message));
      });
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

void Replica::handle_snapshot_offer(uint64_t now_ms, const Message& message) {
  const Snapshot& offered = message.snapshot;
  if (failed_ || message.term < core_->term()) return;
  const Entry* e = entry(offered.index);
  Message forwarded = message;
  if ((snapshot_ && snapshot_->index >= offered.index) || (e && e->term == offered.term)) {
    forwarded.snapshot.is_chunked = false;  // No download is needed; the core responds.
  } else if (applied_ >= offered.index) {
    return;
  } else if (!download_ || download_->from != message.from || download_->snapshot.index != offered.index) {
    download_ = std::make_shared<SnapshotDownload>();
    download_->snapshot = offered;
    download_->snapshot.is_chunked = false;
    download_->from = message.from;
    download_->address = message.address;
    download_->writer = disk_.write_state(offered);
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

// If the disk rejects the snapshot, this fails without changing the replica's state.
Result<> Replica::install(uint64_t now_ms, Snapshot snapshot) {
  const bool was_downloaded = download_ && snapshot.file && download_->snapshot.file == snapshot.file;
  auto builder = was_downloaded ? download_->builder : machine_.make_snapshot_builder();
  if (!snapshot.file)
    if (auto added = builder->add_chunk(snapshot.data); !added) {
      fail_stop(added.error().message);
      return added;
    }
  ++epoch_;
  snapshot_job_.reset();
  TRY(snapshot.file, disk_.save_snapshot(snapshot, true));
  snapshot.data.clear();
  if (download_) download_->builder.reset();
  download_.reset();
  machine_.install_snapshot(*builder);
  // Free the old state in the background.
  const auto old = std::make_shared<std::shared_ptr<StateMachine::SnapshotBuilder>>(std::move(builder));
  disk_.run_in_background([old] { old->reset(); }, [] {});
  log_.clear();
  log_start_ = snapshot.index + 1;
  applied_ = snapshot.index;
  durable_ = snapshot.index;
  configuration_ = snapshot.configuration;
  configuration_index_ = snapshot.configuration_index;
  snapshot_ = snapshot;
  bytes_since_snapshot_ = 0;
  Effects effects;
  if (auto installed = core_->snapshot_installed(now_ms, snapshot, effects); !installed)
    fail_stop(installed.error().message);
  else
    apply_effects(now_ms, effects);
  return {};
}

}  // namespace panal::raft
