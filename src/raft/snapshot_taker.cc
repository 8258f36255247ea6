#include "raft/snapshot_taker.h"

#include <algorithm>

namespace panal::raft {

static constexpr uint64_t kLargeStateBytes = 16 << 20;  // Takes tenths of a second to write.

// With a large state, each manager delays its snapshot by a quarter of the interval more than the previous
// one. While one manager writes a snapshot, the disks of a majority are free for the log.
bool SnapshotTaker::is_due(Index applied, const std::optional<Snapshot>& latest, uint32_t interval,
                           size_t position) const {
  if (job_ || applied < not_before_) return false;
  const Index latest_index = latest ? latest->index : 0;
  const uint64_t latest_bytes = latest ? latest->file->bytes() : 0;
  const bool is_large = std::max(bytes_since_snapshot_, latest_bytes) >= kLargeStateBytes;
  // Four quarters are the normal thresholds: `interval` entries, and a quarter of the latest snapshot's size.
  const uint64_t quarters = 4 + (is_large ? position : 0);
  return applied >= latest_index + interval * quarters / 4 &&
         bytes_since_snapshot_ >= latest_bytes / 16 * quarters;
}

void SnapshotTaker::start(Snapshot metadata) {
  job_ = std::make_shared<Job>();
  job_->snapshot = std::move(metadata);
  job_->source = machine_.begin_snapshot();
  job_->writer = disk_.start_snapshot_file(job_->snapshot);
  write_next_chunk();
}

// Writes one chunk in the background, and then calls itself for the next one. After the last chunk, one more
// step finishes the file and reports the result.
void SnapshotTaker::write_next_chunk() {
  struct Work {
    std::function<std::string()> make_chunk;
    std::shared_ptr<SnapshotWriter> writer;
    Result<std::shared_ptr<const SnapshotFile>> done;
  };
  // `make_chunk` is null after the last chunk. `done` holds an error, or else the file once it is finished.
  const auto work = std::make_shared<Work>(job_->source->next_chunk(), job_->writer);
  disk_.run_in_background(
      [work] {
        if (!work->make_chunk)
          work->done = work->writer->finish();
        else if (auto added = work->writer->add_chunk(work->make_chunk()); !added)
          work->done = std::unexpected(added.error());
      },
      [this, alive = std::weak_ptr<Job>(job_), work] {
        // The job has been cancelled, or this object no longer exists.
        if (alive.expired()) return;
        if (work->done && work->make_chunk) return write_next_chunk();
        Snapshot snapshot = std::move(job_->snapshot);
        job_.reset();
        if (!work->done) return on_finished_(fail(work->done.error()));
        snapshot.file = *work->done;
        on_finished_(std::move(snapshot));
      });
}

}  // namespace panal::raft
