// A project's part in backups. A restore only adds to a home: it replaces no file, and starts no container.
#pragma once
#include "model/home_backup.h"
#include "project/machine/engine.h"

namespace panal::project {

// Puts the project's source files into its store as they are now, which may be newer than the release.
Result<> copy_directory(const Machine& machine, const HomeBackupRequest& request);
// Adds the backup's store to the node's, and writes the source files that are absent. Repeating it changes
// nothing.
Result<HomeBackupResponse> restore_directory(const Machine& machine, const HomeBackupRequest& request);
// Copies the inline configs and secrets into the restored containers.
Result<HomeBackupResponse> complete_containers(const Machine& machine, const HomeBackupRequest& request);

}  // namespace panal::project
