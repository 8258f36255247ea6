// Replaces the first passes of directories that share containers with copies from one instant.
// docs/internals/backups.md describes the steps.
#pragma once
#include "recovery/node/directory_upload.h"
#include "recovery/node/mount_users.h"

namespace panal {

// A directory or a file that containers may be writing to.
struct LiveDirectory {
  size_t index = 0;  // of its transfer
  std::string dir;
  BackupMode mode = BackupMode::kLive;
  Result<BackupCopy> copy;
  std::string sqlite_flaw;  // as of the last pause, or else of the first pass
};

class ConsistentUpload {
 public:
  // Takes a snapshot of the containers' cluster volumes, and uploads it if `accept` then returns true.
  using SnapshotUpload = std::function<Task<void>(std::function<Task<bool>()> accept)>;

  // `group` is in the order of its first passes, none of which is an error. One with a warning is kept only
  // if the pause reaches its limit. `upload_snapshot` may be null.
  ConsistentUpload(const BackupEngine& engine, const NodeRequest& request, std::vector<LiveDirectory>& group,
                   SnapshotUpload upload_snapshot, Cancel cancel);
  // Updates the copies in the group.
  Task<void> run();

 private:
  struct Member {
    LiveDirectory& live;
    bool is_outdated = false;  // Its first pass cannot be kept.
    std::optional<LocalCopyJob> local_copy;
    std::string why_no_local_copy;
    WallTime copied_at;
    bool was_disturbed = false;  // Files have changed during the last pause.
  };

  const BackupItem& item(const Member& member) const { return request_.transfers[member.live.index].item; }
  DirectoryUpload upload_of(const Member& member, Cancel cancel) const;
  Task<bool> find_changes(size_t member_count);
  Task<bool> conclude(std::function<Task<bool>()> is_consistent);
  Result<Duration> pause_limit() const;
  bool has_running_writer() const;
  SuspensionLocks::Keys list_lock_keys() const;
  Task<Result<>> suspend();
  Task<void> copy_locally(Member& member, Cancel cancel);
  Task<Result<>> add_pass(Member& member, Cancel cancel);
  Task<Result<>> prepare(Member& member);
  Task<Result<>> capture(Cancel pause);
  Task<Result<bool>> attempt(bool is_last);
  Error timeout_error(Duration limit) const;
  Task<Result<>> upload();

  const BackupEngine& engine_;
  const NodeRequest& request_;
  const SnapshotUpload upload_snapshot_;
  const Cancel cancel_;
  std::vector<Member> members_;
};

// No upload may be running.
Task<void> remove_local_copies(const BackupEngine& engine);

}  // namespace panal
