// Re-encrypts Raft's files after the vault has generated a new key, and then lets the vault delete the old
// keys. It copies one file at a time in the background and renames the copy over the original, so a crash
// leaves every file readable. A file that cannot be copied keeps its old key.
//
// The vault holds the keys for data at rest. A segment is one file of the Raft log, and a seal is the cipher
// of one file, whose header names it.
#pragma once
#include "sys/disk/raft_log.h"
#include "sys/disk/raft_snapshot_file.h"

namespace panal {

class RaftKeyRotation {
 public:
  // Without a vault, no file ever needs re-encryption, and schedule() must not be called.
  RaftKeyRotation(Loop& loop, std::shared_ptr<DurableFiles> files, std::string dir, Vault* vault,
                  RaftLog& log, RaftSnapshots& snapshots);
  RaftKeyRotation(const RaftKeyRotation&) = delete;
  RaftKeyRotation& operator=(const RaftKeyRotation&) = delete;

  // Schedules a rotation whenever the vault generates a key.
  void watch_vault();
  // Starts a rotation as soon as no write to the log is in progress.
  void schedule();
  // Re-encrypts the snapshot that was loaded at startup, if necessary. This function blocks.
  void reencrypt_loaded_snapshot(raft::Snapshot& snapshot);

 private:
  void run_pending_steps();
  void reencrypt_next();
  bool start_reencrypting_segment(raft::Index number);
  bool start_reencrypting_snapshot();
  void remove_old_keys();

  Loop& loop_;
  const std::shared_ptr<DurableFiles> files_;
  const std::string dir_;
  Vault* const vault_;
  RaftLog& log_;
  RaftSnapshots& snapshots_;
  bool start_pending_ = false, key_removal_pending_ = false;  // Both wait for the log's current write.
  bool reencrypting_ = false;
  std::vector<raft::Index> remaining_segments_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace panal
