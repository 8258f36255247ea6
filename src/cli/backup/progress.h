// Prints the status of backups, and follows a backup, a check or a restore that the daemon carries out. The
// user may interrupt that at any time.
#pragma once
#include "client/backups.h"

namespace panal::cli {

void print_backup_status(const BackupStatus& status);

// These return the exit code. `request` is the number that the daemon has returned.
Result<int> follow_backup(const client::BackupApi& api, uint64_t request);
Result<int> follow_check(const client::BackupApi& api, uint64_t request);
// It ends once all items are back, or none can go on without the user.
Result<int> follow_restore(const client::BackupApi& api);
Result<> follow_removal(const client::BackupApi& api, uint64_t request);

}  // namespace panal::cli
