// A snapshot's file: a record that says what it is of (protobuf RaftSnapshot), one for each piece of the
// state (RaftPiece), and one that ends it. Up to 0.3.0 the first record held the state, too; it is read as
// one piece. The pieces of a sealed file are read as those of a plain one.
#pragma once
#include "io/durable_files.h"
#include "io/vault.h"
#include "raft/disk.h"

namespace panal {

class RaftSnapshotFile final : public raft::SnapshotFile {
 public:
  /// What a restart finds. Pieces are checked when they are read.
  static Result<std::shared_ptr<const RaftSnapshotFile>> open(std::shared_ptr<DurableFiles> files,
                                                              Vault* vault, std::string path,
                                                              raft::Snapshot& metadata);
  /// Gone with its file, unless that has the place of the last snapshot.
  ~RaftSnapshotFile() override;

  size_t chunk_count() const override { return chunks_.size(); }
  uint64_t bytes() const override { return bytes_; }
  Result<std::string> read(size_t chunk) const override;
  /// Null: the file is plain.
  const SealPtr& seal() const { return seal_; }
  /// Takes the place of what lies there; durable with the folder.
  Result<> move_to(const std::string& path) const;

 private:
  friend class RaftSnapshotWriter;
  struct RecordLocation {
    uint64_t offset = 0;
    uint32_t size = 0;
    uint64_t number = 0;  // of the record, from 0
  };
  RaftSnapshotFile(std::shared_ptr<DurableFiles> files, std::string path)
      : files_(std::move(files)), path_(std::move(path)) {}
  Result<std::string> read_record(const RecordLocation& location) const;

  const std::shared_ptr<DurableFiles> files_;
  mutable std::string path_;  // while the file is only this state's
  std::shared_ptr<const DurableFiles::Reader> reader_;
  SealPtr seal_;
  std::vector<RecordLocation> chunks_;
  uint64_t bytes_ = 0;
  bool is_single_record_ = false;  // as up to 0.3.0
};

Result<std::shared_ptr<const raft::SnapshotFile>> copy_snapshot(const raft::SnapshotFile& from,
                                                                raft::SnapshotWriter& to);
std::shared_ptr<raft::SnapshotWriter> create_snapshot_writer(std::shared_ptr<DurableFiles> files,
                                                             SealPtr seal, std::string path,
                                                             const raft::Snapshot& metadata);

}  // namespace panal
