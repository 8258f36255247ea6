// Pauses or stops containers while a backup reads their files. The database lists them first, so that the
// next daemon resumes them after a crash.
#pragma once
#include "recovery/node/mount_users.h"

namespace panal {

// Containers that do not run are left alone. Call resume_containers() afterwards, also after a failure.
Task<Result<>> suspend_containers(const BackupEngine& engine, std::vector<LivePtr> containers,
                                  BackupMode mode);
Task<void> resume_containers(const BackupEngine& engine);

// Returns the IDs of the containers that are to be resumed.
std::set<std::string> list_suspended(const BackupEngine& engine);
// Lets a user's command outlast a pause of the default length for a backup or a checkpoint.
Task<void> wait_for_backup_pause(const BackupEngine& engine, LivePtr live);
// A container that a user stops stays so after the backup.
Result<> cancel_restart_after_backup(const BackupEngine& engine, const Container& container);

}  // namespace panal
