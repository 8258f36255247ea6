// On the leader, takes the steps of the active restore of a project. It stores the position after each, and a
// new leader or daemon repeats the one that was interrupted.
#pragma once
#include "recovery/backups/context.h"

namespace panal::project_restore {

Task<void> run_restores(const BackupContext& context, CancelToken& stop);

}  // namespace panal::project_restore
