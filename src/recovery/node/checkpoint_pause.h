// Keeps containers from running during the last pass of a checkpoint. It stores nothing, because the next
// daemon resumes every container that was paused for a copy.
#pragma once
#include "recovery/node/engine.h"

namespace panal {

// Call end() after begin(), also if that has failed.
class CheckpointPause {
 public:
  explicit CheckpointPause(const BackupEngine& engine) : engine_(engine) {}

  // First waits until no backup suspends one of the containers, or a container of the projects. One that does
  // not run cannot start, and one that a person has paused is left alone.
  Task<Result<>> begin(std::set<std::string> ids, std::set<std::string> projects);
  // Resumes the containers. Fails if one of them may have run since begin().
  Task<Result<>> end();

 private:
  Task<void> hold(LivePtr live);
  Task<void> resume(LivePtr live);
  void record(Error error);

  const BackupEngine& engine_;
  SuspensionLocks::Lock lock_;
  std::vector<LivePtr> paused_;
  std::vector<AsyncMutex::Guard> held_starts_;
  Subscription events_;
  Result<> result_;  // the first error
};

}  // namespace panal
