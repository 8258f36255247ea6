// The user's command that restores a whole backup.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// On a machine that is in no swarm, restores the swarm's state and leaves the items to the Restorer. It does
// nothing if a restore from that target has begun already.
Task<Result<>> start_restore(const BackupContext& context, BackupSelection selection, InitOptions options,
                             Cancel cancel);

}  // namespace panal
