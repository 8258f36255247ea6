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

  // Writes the rule's backup for the current period unless it exists or the volume has no files, and removes
  // the expired ones. The members of the group that are due get theirs from the same snapshot. Further calls
  // in the period only check that the archive still exists, or that the volume is still empty.
  Task<Result<>> run_rule(CopyPtr copy, RetentionRule rule, Term term);
  // Returns the archives that have the volume's name, whichever volume has written them.
  Task<Result<std::vector<BackupFile>>> list(CopyPtr copy);
  // An archive that cannot be read counts as unlabeled.
  Task<BackupLabel> read_label(std::string path, Term term);
  Task<Result<Source>> open(CopyPtr copy, std::string file);
  // Returns the label for an archive of this version, which has every write before `time`.
  BackupLabel label(const VolumeCopy& copy, DataVersion version, WallTime time) const;

 private:
  struct Archive;
  struct Listing;
  Task<Result<std::vector<std::string>>> list_names(std::string dir);
  Task<Result<bool>> has_files(CopyPtr copy);
  Task<Result<bool>> is_rule_due(CopyPtr copy, RetentionRule rule);
  Task<Result<BackupFile>> write_group(Archive own, Group group, RetentionRule rule, WallTime now);
  Task<Result<std::optional<Archive>>> plan_archive(CopyPtr copy, RetentionRule rule, WallTime now);
  Task<Result<>> write(const Archive& archive);
  Task<Result<>> expire(CopyPtr copy, RetentionRule rule, std::string dir, std::vector<BackupFile> files,
                        BackupFile current);
  void update_hint(VolumeCopy& copy, const std::vector<BackupFile>& files);

  const VolumeContext& context_;
  VolumeSnapshots& snapshots_;
  std::map<std::string, std::shared_ptr<Listing>> listings_;  // by directory
};

}  // namespace panal
