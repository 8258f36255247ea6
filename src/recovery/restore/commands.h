// The user's commands that restore from a backup.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// On a machine that is in no swarm, restores the swarm's state and leaves the items to the Restorer. It does
// nothing if a restore from that target has begun already.
Task<Result<>> start_restore(const BackupContext& context, BackupSelection selection, InitOptions options,
                             Cancel cancel);
// Restores one volume or bind mount, on the node that has it if there is one.
Task<Result<VolumeRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                 Cancel cancel);
// Writes one of its files, or a directory as a tar archive.
Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel);

}  // namespace panal
