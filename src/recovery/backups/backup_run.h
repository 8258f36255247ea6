// Takes one backup: it asks the nodes what they have, lets each upload its own items, and then writes the
// index entry. Nothing refers to the uploads before that, so it can be interrupted at any point.
#pragma once
#include "recovery/backups/context.h"

namespace panal {

// Reads and uploads everything again, because a check has found that the target lacks some of it.
enum class PreviousCopies { kTrust, kDistrust };

Task<Result<BackupManifest>> take_backup(const BackupContext& context, BackupSettings settings,
                                         BackupArchive& archive, PreviousCopies previous_copies,
                                         ReportActivity report);

}  // namespace panal
