// Decides when a replica takes a snapshot, and writes it in chunks in the background while the log continues.
// At most one snapshot is in progress. The replica makes the finished file its current snapshot.
#pragma once
#include "raft/disk.h"
#include "raft/state_machine.h"

namespace panal::raft {

class SnapshotTaker {
 public:
  // `on_finished` receives each snapshot with its durable file, or the reason why it could not be written.
  SnapshotTaker(Disk& disk, StateMachine& machine, std::function<void(Result<Snapshot>)> on_finished)
      : disk_(disk), machine_(machine), on_finished_(std::move(on_finished)) {}

  // These track the size of the entries that were applied after the latest snapshot.
  void add_applied_bytes(size_t bytes) { bytes_since_snapshot_ += bytes; }
  void clear_applied_bytes() { bytes_since_snapshot_ = 0; }

  // Returns true if a snapshot should start now. `interval` is Retention::snapshot_every, and `position` is
  // this replica's position in the configuration.
  bool is_due(Index applied, const std::optional<Snapshot>& latest, uint32_t interval, size_t position) const;
  // Starts to write the state machine's current state, which `metadata` describes.
  void start(Snapshot metadata);
  // Abandons the snapshot in progress without calling `on_finished`.
  void cancel() { job_.reset(); }
  // Delays the retry of a failed snapshot until `index` is applied.
  void postpone_until(Index index) { not_before_ = index; }

 private:
  struct Job {
    Snapshot snapshot;
    std::unique_ptr<StateMachine::SnapshotSource> source;
    std::shared_ptr<SnapshotWriter> writer;
  };
  void write_next_chunk();

  Disk& disk_;
  StateMachine& machine_;
  const std::function<void(Result<Snapshot>)> on_finished_;
  std::shared_ptr<Job> job_;
  uint64_t bytes_since_snapshot_ = 0;
  Index not_before_ = 0;
};

}  // namespace panal::raft
