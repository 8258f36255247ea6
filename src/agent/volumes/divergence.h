// Keeps the data that a copy has and the primary lacks. It is copied to `local` volumes, and nothing changes
// until they are durable. That concerns a former primary, a replica that is ahead of the new primary, and a
// replica whose primary has continued from an older state.
#pragma once
#include "agent/volumes/snapshots.h"

namespace panal {

// The caller holds the copy's mutex, and no container uses the volume.
class VolumeDivergence {
 public:
  VolumeDivergence(const VolumeContext& context, VolumeSnapshots& snapshots)
      : context_(context), snapshots_(snapshots) {}

  // Ends the role of a former primary. If it has writes that the new primary lacks, this saves its data and
  // tries to roll it back to a snapshot that both share.
  Task<Result<>> demote(CopyPtr copy);
  // Saves the data of a replica that a failover has left behind, and leaves the replica without a version.
  Task<Result<>> reset_replica(CopyPtr copy);
  // The same, unless the replica is incomplete or the primary's version descends from it.
  Task<Result<>> save_unless_contained(CopyPtr copy, DataVersion primary);
  // Replaces the data of a replica with one of its unnamed snapshots.
  Task<Result<>> roll_back(CopyPtr copy, DataVersion version);

  // Copies the tree into a new `local` volume, which is removed again after a failure.
  Task<Result<>> export_tree(CopyPtr copy, VolumeTree tree, std::string local_name, Labels labels);

 private:
  using IsShared = std::function<bool(const SnapshotId&)>;  // Whether the primary descends from a snapshot.
  Task<Result<bool>> has_unsent_writes(CopyPtr copy);
  Task<Result<>> save_diverged(CopyPtr copy, IsShared is_shared);
  Task<Result<>> save_tree(CopyPtr copy, VolumeTree tree, std::string suffix, VolumeCopies::Edit forget);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
};

}  // namespace panal
