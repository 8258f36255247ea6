// Turns a former primary, or a replica that is ahead of the new primary, into an ordinary replica. Writes
// that a failover has left behind are first copied to a `local` volume, and nothing changes until that copy
// is durable.
//
// A copy is this node's instance of a cluster volume, and its version is the snapshot that its data equals or
// started from. An epoch is the number under which a node was made the primary, and a tree is the directory
// tree of one snapshot. A standalone copy was created outside a swarm.
#pragma once
#include "agent/volumes/snapshots.h"

namespace panal {

// The caller holds the copy's mutex, and no container uses the volume.
class VolumeDivergence {
 public:
  explicit VolumeDivergence(const VolumeContext& context) : context_(context) {}

  // Ends the role of a former primary. If it has writes that the new primary lacks, this saves its data and
  // tries to roll it back to a snapshot that both share.
  Task<Result<>> demote(CopyPtr copy);
  // Saves the data of a replica that is ahead of the new primary, and leaves the replica without a version.
  Task<Result<>> reset_replica(CopyPtr copy);

  // Copies the data directory into a new `local` volume, which is removed again after a failure.
  Task<Result<>> export_data(CopyPtr copy, std::string local_name, Labels labels);

 private:
  Task<Result<bool>> has_unsent_writes(CopyPtr copy);
  Task<Result<>> save_diverged(CopyPtr copy);
  Task<Result<>> roll_back(CopyPtr copy, DataVersion latest);

  const VolumeContext& context_;
};

}  // namespace panal
