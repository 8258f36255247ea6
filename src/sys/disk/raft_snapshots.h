// The current Raft snapshot, in the file `snapshot`, and the temporary files of its possible successors. A
// successor replaces the current snapshot atomically, by a rename.
#pragma once
#include "sys/disk/raft_snapshot_file.h"

namespace panal {

class RaftSnapshots {
 public:
  RaftSnapshots(std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault)
      : files_(std::move(files)), dir_(std::move(dir)), vault_(vault) {}

  // Opens the current snapshot and fills in its `metadata`.
  Result<std::shared_ptr<const RaftSnapshotFile>> open_current(raft::Snapshot& metadata) const;
  // Starts a temporary file that is encrypted with the newest key.
  std::shared_ptr<raft::SnapshotWriter> create_writer(const raft::Snapshot& metadata);
  // Returns true while a writer exists, because its file may need an older key.
  bool has_writers() const;
  // Makes a writer's finished file the current snapshot. That is durable once the directory is synced.
  Result<> replace_current(const raft::SnapshotFile& file);
  // Changes whenever the current snapshot is replaced.
  uint64_t generation() const { return generation_; }
  // Returns true if the file is plain or uses an older key although there is a vault.
  bool needs_reencryption(const raft::SnapshotFile& file) const;

 private:
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  uint64_t generation_ = 0;
  uint64_t writer_count_ = 0;  // Makes temporary file names unique.
  std::vector<std::weak_ptr<raft::SnapshotWriter>> writers_;
};

}  // namespace panal
