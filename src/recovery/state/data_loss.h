// Decides whether the data under an item's name is still the data that its copy has. It does no I/O.
#pragma once
#include "model/backups.h"

namespace panal {

// Returns kNone if it is, or if that is unknown. With `is_replaceable`, only the mounts count.
DataLoss compare_origins(const BackupItem& record, const DataOrigin& current, bool is_replaceable);
// Whether the data of a vanished item is back, as when its disk is mounted again.
bool has_returned(const BackupItem& record, const BackupItem& current);
// Whether the item is among those that a person has removed by name.
bool was_discarded(const BackupItem& record, const std::vector<BackupItem>& discarded);

}  // namespace panal
