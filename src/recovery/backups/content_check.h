// Asks the nodes whether vanished data is only somewhere else, as after a move to a new disk.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Returns the indices of the vanished items whose content is present. A failed comparison finds nothing.
Task<std::vector<size_t>> find_continued_items(const BackupContext& context, BackupArchive& archive,
                                               const BackupManifest& previous,
                                               const BackupManifest& manifest);

}  // namespace panal
