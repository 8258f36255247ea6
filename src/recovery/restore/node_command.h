// The user's command that replaces a lost node.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Lets a node take the place of a lost one. During a whole restore, the Restorer does the work afterwards.
// It can be repeated after a failure.
Task<Result<ItemsRestoreResult>> restore_node(const BackupContext& context, BackupSelection selection,
                                              Cancel cancel);

}  // namespace panal
