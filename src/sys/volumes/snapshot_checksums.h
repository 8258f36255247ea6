// Records the checksums of a new snapshot's clones (filetree/block_checksums.h). Data that a clone shares
// with the same file in an older snapshot keeps its checksums, so damage never becomes part of a new one. All
// calls block.
#pragma once
#include "sys/volumes/snapshot_store.h"

namespace panal {

// Returns false for a snapshot of a release before 0.9.
bool has_checksums(const Fd& manifest);

struct ChecksumOptions {
  std::string generation;  // The directory of the snapshot's new clones.
  std::string base;        // The older snapshot. It may be missing.
  bool older_clones_have_checksums = false;
};
// The caller syncs the file system. A file that cannot be read is logged and stays without checksums, because
// one bad sector must not stop the snapshots of all other files.
Result<> record_snapshot_checksums(const SnapshotStore& store, const Fd& manifest,
                                   const ChecksumOptions& options);

}  // namespace panal
