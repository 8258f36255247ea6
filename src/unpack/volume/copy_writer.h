// Writes the data of a local copy, keeps the job's reserve of free space, and syncs what has changed.
#pragma once
#include "io/backup_host.h"
#include "unpack/volume/confined_tree.h"
#include "unpack/volume/sparse_file.h"
#include "unpack/volume/sync_threads.h"

namespace panal {

class CopyWriter {
 public:
  // `key` is that of the digests. `is_new` means that the copy has no files yet.
  CopyWriter(const LocalCopyJob& job, ConfinedTree& tree, std::string_view key, bool is_new)
      : job_(job), tree_(tree), key_(key), unchecked_bytes_(is_new ? job.allocated_bytes : 0) {}

  Result<> check_space(int64_t bytes) const;
  // Makes `to` equal to `from`. Takes the digests of what `to` has, and returns the new ones.
  Result<std::string> write(SparseFile from, int to, int64_t size_bytes, std::string_view digests);
  // Counts a file that needs no writing as progress.
  void skip(int64_t size_bytes) { report_progress(passed_bytes_ += size_bytes); }
  // Notes a regular file or a directory for sync().
  void add_unsynced(const std::string& path);
  Result<> sync(SyncThreads& threads);
  void finish_progress() const;

 private:
  Result<> write_block(int to, const FileChunk& chunk, FileRange block);
  void report_progress(int64_t bytes);

  const LocalCopyJob& job_;
  ConfinedTree& tree_;
  std::string_view key_;
  int64_t unchecked_bytes_;  // what a new copy needs unless it has reflinks
  int64_t passed_bytes_ = 0, reported_bytes_ = 0;
  int64_t unflushed_bytes_ = 0;  // of the current file
  std::vector<std::string> unsynced_;
};

}  // namespace panal
