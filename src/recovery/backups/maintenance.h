// Deletes and checks the backups at a target. Only the leader does this, and never during a backup.
#pragma once
#include "recovery/backups/context.h"
#include "recovery/backups/damage.h"

namespace panal {

// Deletes the backups `ids`, and the copies that no remaining one of `backups` lists. It also prunes the
// repositories in `unpruned`, which afterwards has those that have failed or are `busy`.
Task<Result<>> delete_backups(BackupArchive& archive, std::vector<BackupSummary> backups,
                              std::vector<std::string> ids, std::set<std::string> busy, WallTime now,
                              std::set<std::string>& unpruned);

// Checks that every copy of the swarm's backups exists, and reads a part of the newest one's repositories.
Task<Result<CheckResult>> check_backups(BackupArchive& archive, BackupState before, int percent_of_data,
                                        ReportActivity report);

}  // namespace panal
