// Expires and checks the backups at a target. Only the leader does this, and never during a backup.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Deletes the swarm's expired backups, and the copies that no remaining backup lists. `latest` is the backup
// that has just been written.
Task<Result<>> expire_backups(BackupArchive& archive, BackupSettings settings, BackupManifest latest);

struct CheckResult {
  std::string error;  // empty if all is intact
  std::vector<std::string> damaged_repositories;
};
// Checks that every copy of the newest backup exists, and reads a part of the data of its repositories.
Task<CheckResult> check_backups(BackupArchive& archive, int percent_of_data, ReportActivity report);

}  // namespace panal
