// Takes one backup: it asks the nodes what they have, lets each upload its own items, and then writes the
// index entry. Nothing refers to the uploads before that, so it can be interrupted at any point.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// The items in `damaged_repositories` move to new ones, because restic does not write again what it lists.
Task<Result<BackupManifest>> take_backup(const BackupContext& context, BackupSettings settings,
                                         BackupArchive& archive,
                                         std::vector<std::string> damaged_repositories,
                                         ReportActivity report);

}  // namespace panal
