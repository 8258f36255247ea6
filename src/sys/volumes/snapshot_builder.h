// Builds one snapshot in passes. Each pass clones only what has changed since the one before, so the last
// one, during which the volume's containers are frozen, is short. All calls block.
//
// A file counts as unchanged if it has the same inode and ctime, because applications can set the mtime. A
// ctime is recorded only if every later write must change it: the file was cloned, which flushes its memory
// mappings, in a later tick of the kernel's clock.
#pragma once
#include "filetree/manifest.h"
#include "sys/volumes/manifest_index.h"
#include "sys/volumes/snapshot_store.h"

namespace panal {

class SnapshotBuilder {
 public:
  // A previous snapshot that is missing or damaged only makes the first pass slower.
  SnapshotBuilder(SnapshotStore store, std::string data_dir, std::string previous);

  // Returns true if the volume equals the previous snapshot. It writes no files. Call it before any pass,
  // and never after one. The first call loads the index with which the first pass skips unchanged files.
  Result<bool> is_unchanged();
  // The first half of a pass, and the only one that reads the volume. An unchanged file costs one stat() and
  // one lookup in memory. Returns false if a file changed or disappeared while it was being captured, or
  // could not be opened because a process holds a file lease on it (F_SETLEASE in fcntl(2)).
  Result<bool> capture_changes();
  // The second half, which merges the last captured changes into a new manifest.
  Result<> write_manifest();
  // Runs both halves.
  Result<> run_pass();
  // Reads the new data of the last manifest, and stores its checksums (filetree/block_checksums.h). Data that
  // a clone shares with the same file in an older snapshot keeps its checksums, so damage never becomes part
  // of a new one.
  Result<> record_checksums() const;
  // Instead keeps the latest checksums as kReceivedSnapshot, so that later ones can inherit them.
  Result<> defer_checksums() const;
  Result<> publish(const std::string& name) const { return store_.publish(manifest_, name); }
  // Removes the snapshot's clones, and the snapshot if it was published as `name`.
  void discard(const std::string& name) const;
  // Describes the volume as of the last complete scan.
  const VolumeUsage& usage() const { return usage_; }

 private:
  void index_previous_snapshot();
  Result<> create_generation(const std::string& manifest_id);
  Result<bool> capture(FileEntry& entry, int dir, const std::string& name);
  Result<bool> clone_file(FileEntry& entry, int dir, const std::string& name);
  void count(const FileEntry& entry);

  SnapshotStore store_;
  std::string data_dir_, previous_;
  bool has_indexed_previous_ = false, previous_has_checksums_ = false;
  Fd manifest_;          // Of the last pass, or of the previous snapshot.
  ManifestIndex index_;  // Of `manifest_`.
  // What capture_changes() has found: a manifest of the changed entries, and which of `index_` are unchanged.
  Fd changes_;
  std::vector<bool> is_unchanged_;
  std::string generation_;  // The directory of this snapshot's new clones. It is empty before the first pass.
  Fd generation_dir_;
  VolumeUsage usage_;
  bool was_disturbed_ = false;      // This pass has failed to capture a file consistently.
  bool is_breaking_lease_ = false;  // The last pass has asked a process to give up its lease on a file.
};

// Replaces kReceivedSnapshot with one pass over a replica's files, unless they are unchanged.
Result<> update_received_snapshot(const SnapshotStore& store, const std::string& data_dir);

}  // namespace panal
