// The user's command that lists the files in backups.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// A pattern without a selected backup searches the newest 100, and lists each path with the newest that has
// it.
Task<Result<BackedUpFiles>> search_backups(const BackupContext& context, BackupSelection selection,
                                           Cancel cancel);

}  // namespace panal
