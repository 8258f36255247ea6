// Pauses or stops containers while a backup reads their files. The database lists them first, so that the
// next daemon resumes them after a crash.
#pragma once
#include "recovery/node/mount_users.h"

namespace panal {

// Containers that do not run are left alone. Call resume_containers() afterwards, also after a failure.
Task<Result<>> suspend_containers(const BackupEngine& engine, std::vector<LivePtr> containers,
                                  BackupMode mode);
Task<void> resume_containers(const BackupEngine& engine);

}  // namespace panal
