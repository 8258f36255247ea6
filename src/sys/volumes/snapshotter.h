// Takes crash-consistent snapshots. It clones the volume while its containers run, and freezes them only to
// clone the last changes. It runs on the event loop and does the file operations on other threads.
//
// A pass clones the files that have changed. The users of a volume are the containers that can write to it.
// The gate (sys/crun/freezer_gate.h) holds back runtime commands for them during the pause.
#pragma once
#include "io/async_mutex.h"
#include "sys/crun/freezer_gate.h"
#include "sys/volumes/snapshot_builder.h"
#include "sys/volumes/watchdog.h"

namespace panal {

class Snapshotter {
 public:
  Snapshotter(Loop& loop, FreezerGate& gate, Deadlines deadlines,
              StartWatchdog start_watchdog = ensure_watchdog)
      : loop_(loop),
        gate_(gate),
        deadlines_(std::move(deadlines)),
        start_watchdog_(std::move(start_watchdog)) {}

  // Creates no snapshot if the volume equals `options.previous`, in which case `changed` is false. A failure
  // leaves nothing behind, except that the snapshot remains if only its final sync has failed.
  Task<Result<SnapshotResult>> take(SnapshotStore store, std::string data_dir, SnapshotOptions options);

 private:
  struct Attempt {
    bool is_consistent = false;
    WallTime time;
    Duration pause{};
    Duration needed_pause{};  // A limit that would have been enough, if the limit was the problem.
  };
  Task<Result<Attempt>> build(SnapshotBuilder& builder, const SnapshotOptions& options);
  Task<Result<Attempt>> attempt_pause(SnapshotBuilder& builder, const SnapshotOptions& options);
  Result<Attempt> run_frozen_pass(SnapshotBuilder& builder, const std::vector<VolumeUser>& users,
                                  Duration limit) const;

  Loop& loop_;
  FreezerGate& gate_;
  Deadlines deadlines_;
  StartWatchdog start_watchdog_;
  AsyncMutex pause_mutex_;
};

}  // namespace panal
