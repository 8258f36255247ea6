// The user's commands that restore a volume or a file.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Restores one volume or bind mount, or its group, on the node where its owner looks for it.
Task<Result<ItemsRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                Cancel cancel);
// Restores one file or directory of an item in its place, or at the host path `selection.new_name`.
Task<Result<VolumeRestoreResult>> restore_file(const BackupContext& context, BackupSelection selection,
                                               Cancel cancel);
// Writes one file of an item, or a directory as a tar archive.
Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel);

}  // namespace panal
