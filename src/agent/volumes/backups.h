// Writes, lists and expires the archives in the directory of a volume's option `backup`. The files show which
// backups exist, so that a new primary continues on a shared directory.
#pragma once
#include "agent/volumes/backup_files.h"
#include "agent/volumes/snapshots.h"

namespace panal {

class VolumeBackups {
 public:
  VolumeBackups(const VolumeContext& context, VolumeSnapshots& snapshots)
      : context_(context), snapshots_(snapshots) {}

  // Writes the rule's backup for the current period unless it exists, and removes the expired ones. It first
  // waits until the volume has a file. The members of the group that are due get theirs from the same
  // snapshot.
  Task<Result<>> run_rule(CopyPtr copy, RetentionRule rule, Term term);
  // Returns the archives that have the volume's name, whichever volume has written them.
  Task<Result<std::vector<BackupFile>>> list(CopyPtr copy);
  Task<Result<Source>> open(CopyPtr copy, std::string file);
  // Returns the label for an archive of this version, which has every write before `time`.
  BackupLabel label(const VolumeCopy& copy, DataVersion version, WallTime time) const;

 private:
  struct Archive;
  Task<Result<bool>> wait_for_files(CopyPtr copy, Term term);
  Task<Result<std::string>> find_due_path(CopyPtr copy, RetentionRule rule, WallTime now);
  Task<Result<>> write_group(CopyPtr copy, Group group, RetentionRule rule, WallTime now);
  Task<Result<>> write(const Archive& archive);
  Task<Result<>> expire(CopyPtr copy, RetentionRule rule, WallTime now);
  void update_hint(VolumeCopy& copy, const std::vector<BackupFile>& files);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
};

}  // namespace panal
