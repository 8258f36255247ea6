// The user's commands that pause, resume or order the leader's work. They work on any manager, and outside a
// swarm.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

Task<Result<>> pause_backups(const BackupContext& context);
struct ResumeOptions {
  bool abandons_items = false;  // that are not restored yet
  bool takes_over = false;      // from another swarm or a clone that has written to the target
};
// Also ends a restore.
Task<Result<>> resume_backups(const BackupContext& context, ResumeOptions options, Cancel cancel);
// Lets the copies of the named items expire, or those of all vanished ones if it is forced. Returns the
// items.
Task<Result<std::vector<BackupItem>>> forget_items(const BackupContext& context, BackupRemoval removal,
                                                   Cancel cancel);

// These return the number that BackupState has once the request is served.
Task<Result<uint64_t>> request_backup(const BackupContext& context);
Task<Result<uint64_t>> request_backup_check(const BackupContext& context, int percent_of_data);
Task<Result<uint64_t>> request_backup_removal(const BackupContext& context, BackupRemoval removal);

}  // namespace panal
