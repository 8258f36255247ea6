// Builds one snapshot in passes. Each pass clones only what has changed since the one before, so the last
// one, during which the volume's users are frozen, is short. All calls block.
//
// A file counts as unchanged if it has the same inode and ctime, because applications can set the mtime. A
// ctime is recorded only if every later write must change it: the file was cloned, which flushes its memory
// mappings, in a later tick of the kernel's clock.
#pragma once
#include "filetree/manifest.h"
#include "sys/volumes/snapshot_store.h"

namespace panal {

class SnapshotBuilder {
 public:
  // A previous snapshot that is missing or damaged only makes the first pass slower.
  SnapshotBuilder(SnapshotStore store, std::string data_dir, const std::string& previous);

  // Returns true if the volume equals the previous snapshot. It writes nothing. Call it before any pass.
  Result<bool> is_unchanged();
  // Brings the snapshot up to date. Returns false if a file changed while the pass was cloning it.
  Result<bool> run_pass();
  Result<> publish(const std::string& name) const { return store_.publish(manifest_, name); }
  // Removes the clones of a snapshot that is not published.
  void discard() const;
  // Describes the volume as of the last complete scan.
  const VolumeUsage& usage() const { return usage_; }

 private:
  Result<> create_generation(const std::string& manifest_id);
  Result<bool> capture(FileEntry& entry, int dir, const std::string& name);
  Result<bool> clone_file(FileEntry& entry, int dir, const std::string& name);
  void count(const FileEntry& entry);

  SnapshotStore store_;
  std::string data_dir_;
  Fd manifest_;  // Of the last pass, or of the previous snapshot.
  std::string generation_;
  Fd generation_dir_;
  VolumeUsage usage_;
  bool was_disturbed_ = false;
};

}  // namespace panal
