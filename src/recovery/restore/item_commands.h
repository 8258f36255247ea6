// The user's commands that restore a part of a backup.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Restores one volume or bind mount, or its group, on the node where its owner looks for it.
Task<Result<ItemsRestoreResult>> restore_volume(const BackupContext& context, BackupSelection selection,
                                                Cancel cancel);
// Lets a node take the place of a lost one. During a whole restore, the Restorer does the work afterwards.
// It can be repeated after a failure.
Task<Result<ItemsRestoreResult>> restore_node(const BackupContext& context, BackupSelection selection,
                                              Cancel cancel);
// Writes one file of an item, or a directory as a tar archive.
Task<Result<>> dump_from_backup(const BackupContext& context, BackupSelection selection, Sink sink,
                                Cancel cancel);

}  // namespace panal
