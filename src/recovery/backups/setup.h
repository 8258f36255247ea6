// The user's commands that change or read the settings of backups. They work on any manager, and outside a
// swarm.
#pragma once
#include "model/backup_setup.h"
#include "recovery/backups/context.h"

namespace panal {

Result<BackupStatus> read_backup_status(const BackupContext& context);
// Fails unless backups are set up.
Task<Result<BackupSettings>> require_backup_settings(const BackupContext& context);
// A rehearsal never writes to the target.
Result<> check_not_rehearsal(const BackupContext& context);

// Tests the target, creates the index of a new one, and only then makes it the current one.
Task<Result<BackupSetupResult>> set_backup_target(const BackupContext& context, BackupSetup setup,
                                                  Cancel cancel);
// Ends the backups. It deletes none, and keeps the recovery key.
Task<Result<>> remove_backup_target(const BackupContext& context);

// Opens the backups at the location, or the configured ones if it names no target.
Task<Result<BackupArchive>> open_backups(const BackupContext& context, BackupLocation location,
                                         Cancel cancel);

}  // namespace panal
