// Takes crash-consistent snapshots. It clones the volumes while their containers run, and freezes them only
// to clone the last changes. It runs on the event loop and does the file operations on other threads.
//
// The users of a volume are the containers that can write to it.
#pragma once
#include "io/async_mutex.h"
#include "sys/crun/freezer_gate.h"
#include "sys/volumes/snapshot_store.h"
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

  struct Volume {
    SnapshotStore store;
    std::string data_dir;
    SnapshotOptions options;
  };
  // Snapshots the volumes in one pause, as VolumePool::take_snapshots() describes.
  Task<Result<std::vector<SnapshotResult>>> take(std::vector<Volume> volumes);
  // Applies the blocks in `repairs_dir` to a volume and its snapshots.
  Task<Result<>> repair(SnapshotStore store, std::string data_dir, std::string repairs_dir,
                        RepairOptions options);

 private:
  // What to do in a pause. The two steps block.
  struct PauseJob {
    std::function<std::vector<VolumeUser>()> users;
    Duration limit{};
    std::function<Result<>()> catch_up;  // Runs before each pause, to shorten it. It may be null.
    // Returns false if it must be repeated. Its argument returns whether the users are still frozen.
    std::function<Result<bool>(const std::function<bool()>&)> work;
  };
  struct Attempt {
    bool is_consistent = false;
    WallTime time;
    Duration pause{};
    Duration needed_pause{};  // A limit that would have been enough, if the limit was the problem.
  };
  Task<Result<Attempt>> run_paused(const PauseJob& job);
  Task<Result<Attempt>> attempt_pause(const PauseJob& job);
  Result<Attempt> run_frozen(const PauseJob& job, const std::vector<VolumeUser>& users) const;

  Loop& loop_;
  FreezerGate& gate_;
  Deadlines deadlines_;
  StartWatchdog start_watchdog_;
  AsyncMutex pause_mutex_;
};

}  // namespace panal
