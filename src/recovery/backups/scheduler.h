// On the leader, takes the backups and runs the checks and deletions that are due or requested, one at a
// time. It records them in BackupState. A new leader repeats whatever was interrupted.
#pragma once
#include "recovery/backups/backup_run.h"

namespace panal {

class BackupScheduler {
 public:
  explicit BackupScheduler(const BackupContext& context) : context_(context) {}
  Task<void> run(CancelToken& stop);

 private:
  enum class Job { kNone, kBackup, kCheck, kRemoval };
  Job find_due_job() const;
  Task<void> supervise(BackupSettings settings, Cancel cancel, CancelToken& stop);
  Task<void> back_up(BackupSettings settings, BackupArchive& archive,
                     Result<std::vector<BackupSummary>> backups);
  Task<void> expire(BackupArchive& archive, const BackupOutcome& outcome);
  Task<void> remove(BackupSettings settings, BackupArchive& archive);
  Task<void> check(BackupSettings settings, BackupArchive& archive);
  Task<void> record_ca_backup(std::string ca_certificate);
  Task<void> edit_state(std::string target, std::function<void(BackupState&)> change);

  const BackupContext& context_;
  std::string phase_;  // of the current job
  MonoTime idle_until_;
  bool has_begun_job_ = false;
};

}  // namespace panal
