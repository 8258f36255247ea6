// The file of a Raft snapshot: one record with the metadata (RaftSnapshot), one for each chunk of the state,
// and an end marker. Releases up to 0.3.0 stored the state in the first record, which is read as a single
// chunk. Reads decrypt transparently.
#pragma once
#include "io/durable_files.h"
#include "io/vault.h"
#include "raft/disk.h"

namespace panal {

class RaftSnapshotFile final : public raft::SnapshotFile {
 public:
  // Opens an existing snapshot. Chunks are verified when they are read.
  static Result<std::shared_ptr<const RaftSnapshotFile>> open(std::shared_ptr<DurableFiles> files,
                                                              Vault* vault, std::string path,
                                                              raft::Snapshot& metadata);
  // Deletes the file, unless it has become the current snapshot.
  ~RaftSnapshotFile() override;

  size_t chunk_count() const override { return chunks_.size(); }
  uint64_t bytes() const override { return bytes_; }
  Result<std::string> read(size_t chunk) const override;
  // Null if the file is not encrypted.
  const SealPtr& seal() const { return seal_; }
  // Renames the file over `path`. That is durable once the directory is synced.
  Result<> move_to(const std::string& path) const;

 private:
  friend class RaftSnapshotWriter;
  struct RecordLocation {
    uint64_t offset = 0;
    uint32_t size = 0;
    uint64_t number = 0;  // Counted from 0.
  };
  RaftSnapshotFile(std::shared_ptr<DurableFiles> files, std::string path)
      : files_(std::move(files)), path_(std::move(path)) {}
  Result<std::string> read_record(const RecordLocation& location) const;

  const std::shared_ptr<DurableFiles> files_;
  mutable std::string path_;  // Set while the file is temporary.
  std::shared_ptr<const DurableFiles::Reader> reader_;
  SealPtr seal_;
  std::vector<RecordLocation> chunks_;
  uint64_t bytes_ = 0;
  bool is_single_record_ = false;  // The format of releases up to 0.3.0.
};

// Writes all chunks of `from` to `to`, and returns the finished copy.
Result<std::shared_ptr<const raft::SnapshotFile>> copy_snapshot(const raft::SnapshotFile& from,
                                                                raft::SnapshotWriter& to);

// The current Raft snapshot, in the file `snapshot`, and the temporary files of its possible successors. A
// successor replaces the current snapshot atomically, by a rename.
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
