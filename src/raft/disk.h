// Stable storage of one replica. Implemented by sys/disk/raft_files; in tests in memory.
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

/// A snapshot's state on its way to the disk. Its calls block and are made aside, one at a time. What is
/// given up leaves nothing.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;
  virtual Result<> add_chunk(const std::string& chunk) = 0;
  /// Once, after at least one piece: all of it is durable.
  virtual Result<std::shared_ptr<const SnapshotFile>> finish() = 0;
};

/// append() and aside() are asynchronous, appends in order; everything else is durable on return.
class Disk {
 public:
  virtual ~Disk() = default;
  virtual Result<PersistentState> load() = 0;
  virtual Result<> save_vote(Term term, Id vote) = 0;
  /// Cuts the log before `from`, then appends. `done` once durable, in order, however long the disk is full;
  /// kNow: before this returns. A failure ends the replica.
  enum class WriteMode { kAsync, kSync };
  virtual void append(Index from, std::vector<Entry> entries, WriteMode mode,
                      std::function<void(Result<>)> done) = 0;
  /// Why nothing is written at present, if nothing is.
  virtual std::string write_error() const { return {}; }
  /// Runs `work` on another thread, then `done`, unless the disk is gone by then.
  virtual void run_in_background(std::function<void()> work, std::function<void()> done) = 0;
  virtual std::shared_ptr<SnapshotWriter> write_state(const Snapshot& metadata) = 0;
  /// Replaces the snapshot: by what write_state() has given, or else `data`. With `reset` the whole log goes
  /// too, to start after it. Without it a crash may leave the one before, and the log that follows on that.
  virtual Result<std::shared_ptr<const SnapshotFile>> save_snapshot(const Snapshot& snapshot, bool reset) = 0;
  /// Entries up to `index` are no longer needed once the snapshot is durable. They go aside.
  virtual void drop_prefix(Index index) = 0;
};

}  // namespace panal::raft
