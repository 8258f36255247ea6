// The Raft log on disk, as segments named `log-<number>`. A segment is a sequence of records
// (raft_records.h), each with one RaftLogWrite protobuf. A new segment starts after each snapshot and at 64
// MiB.
//
// Each write is one record and is synced before the next one starts. An incomplete last record is therefore
// the harmless result of a crash, whereas a valid record after a corrupt one proves that the disk lost
// acknowledged data. An append at an earlier index truncates the log logically, so no file is modified in
// place. Appends are group-committed on the thread pool.
//
// A seal (io/vault.h) encrypts the records of one segment. The segment's first record holds the seal's name.
#pragma once
#include "io/vault.h"
#include "raft/disk.h"
#include "sys/disk/file_remover.h"

namespace panal {

class RaftLog {
 public:
  RaftLog(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault)
      : loop_(loop), files_(std::move(files)), dir_(std::move(dir)), vault_(vault) {}

  // Reads the segments among the directory's `names` into `state`, which must already hold the snapshot. It
  // re-encrypts the segments that are plain or use an older key. It also deletes trailing segments without
  // entries, and rewrites the last one without any incomplete record.
  Result<> load(const std::vector<std::string>& names, raft::PersistentState& state);
  // See raft::Disk for these three.
  void append(raft::Index from, const std::vector<raft::Entry>& entries, raft::Disk::WriteMode mode,
              std::function<void(Result<>)> on_done);
  std::string write_error() const { return write_error_ ? write_error_->message : ""; }
  void drop_prefix(raft::Index index);
  // Makes the next write start a new segment, so that drop_prefix() can later delete the current one.
  void request_new_segment() { needs_new_segment_ = true; }
  // Deletes all segments and discards the pending appends without calling their callbacks.
  Result<> reset();

  // ---- For key rotation

  // Called whenever a write could start, so no write is in progress.
  std::function<void()> between_writes = [] {};
  // Calls between_writes and writes the pending appends, unless a write or its retry is in progress.
  void flush();
  bool is_writing() const { return writing_; }
  // Encrypts future records with the newest key, and returns the segments that are no longer written to. Call
  // it only from between_writes.
  std::vector<raft::Index> switch_to_newest_key();
  bool has_segment(raft::Index number) const;
  std::string segment_path(raft::Index number) const;
  // Changes with each reset(), after which a segment number may name another file.
  uint64_t generation() const { return generation_; }
  // Deletes at once the segments that drop_prefix() has queued.
  Result<> finish_removals() { return remover_.finish(); }

 private:
  Result<> remove_empty_tail_segments();
  Result<> load_segment(raft::PersistentState& state, raft::Index number, bool last,
                        std::optional<uint64_t> valid_bytes);
  Result<> open_segment(raft::Index from);
  void retry_write(const Error& error);

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  std::string buffer_;                                    // The encoded appends that wait for the next write.
  raft::Index buffered_from_ = 0;                         // The first index in buffer_.
  std::vector<std::function<void(Result<>)>> callbacks_;  // Of the appends in buffer_.
  std::shared_ptr<DurableFiles::File> file_;              // The last segment. Null after a failed write.
  SealPtr seal_;                                          // Of file_.
  size_t size_ = 0;                                       // Of file_, without the encryption overhead.
  std::vector<raft::Index> segments_;                     // In ascending order.
  FileRemover remover_{loop_, files_, dir_};              // Deletes compacted segments.
  raft::Index next_index_ = 1;                            // The index after the last entry.
  uint64_t generation_ = 0;
  bool writing_ = false, needs_new_segment_ = false, retry_pending_ = false;
  std::optional<Error> write_error_;        // Set until a write succeeds again.
  std::optional<uint64_t> previous_bytes_;  // Stored in the first record of the open segment.
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace panal
