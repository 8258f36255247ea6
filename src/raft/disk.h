// The stable storage of one Raft replica: term, vote, log and snapshot. sys/disk implements it with files,
// and the tests in memory.
#pragma once
#include <functional>

#include "raft/core.h"

namespace panal::raft {

struct PersistentState {
  Term term = 0;
  Id vote = 0;
  std::optional<Snapshot> snapshot;
  Index log_start = 1;
  std::vector<Entry> entries;
};

// Writes a snapshot to disk. The calls block, so they run in the background, one at a time. An abandoned
// writer leaves no file.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;
  virtual Result<> add_chunk(const std::string& chunk) = 0;
  // Makes the snapshot durable. Call it once, after at least one chunk.
  virtual Result<std::shared_ptr<const SnapshotFile>> finish() = 0;
};

// append(), drop_prefix() and run_in_background() are asynchronous, and appends complete in order.
// save_vote() is durable on return, and so is save_snapshot() with `reset`.
class Disk {
 public:
  virtual ~Disk() = default;
  virtual Result<PersistentState> load() = 0;
  virtual Result<> save_vote(Term term, Id vote) = 0;
  // append() replaces the log from index `from` on with `entries`. It calls `done` once they are durable.
  // With kAsync, it retries a failed write, as on a full disk. With kSync, it writes once and calls `done`
  // before it returns. An error passed to `done` stops the replica.
  enum class WriteMode { kAsync, kSync };
  virtual void append(Index from, std::vector<Entry> entries, WriteMode mode,
                      std::function<void(Result<>)> done) = 0;
  // Returns why writes currently fail, or an empty string.
  virtual std::string write_error() const { return {}; }
  // Runs `work` on another thread and then `done` on this one, unless the Disk has been destroyed.
  virtual void run_in_background(std::function<void()> work, std::function<void()> done) = 0;
  // Starts a snapshot file, which becomes the current snapshot only through save_snapshot().
  virtual std::shared_ptr<SnapshotWriter> start_snapshot_file(const Snapshot& metadata) = 0;
  // Replaces the snapshot with `snapshot.file`, or with `snapshot.data` if there is no file. With `reset`,
  // the log is discarded and restarts after the snapshot. Without it, a crash may leave the previous snapshot
  // and its log.
  virtual Result<std::shared_ptr<const SnapshotFile>> save_snapshot(const Snapshot& snapshot, bool reset) = 0;
  // Deletes the entries up to `index` in the background, once the snapshot is durable.
  virtual void drop_prefix(Index index) = 0;
};

}  // namespace panal::raft
