#include "recovery/state/data_loss.h"

#include <algorithm>

namespace panal {

DataLoss compare_origins(const BackupItem& record, const DataOrigin& current, bool is_replaceable) {
  const DataOrigin& before = record.origin;
  const auto is_mounted = [&current](const std::string& mount) {
    return std::ranges::count(current.mounts, mount) > 0;
  };
  if (!before.mounts.empty() && !current.mounts.empty() && !std::ranges::all_of(before.mounts, is_mounted))
    return DataLoss::kUnmounted;
  if (is_replaceable || current.created == WallTime{}) return DataLoss::kNone;
  // Some file systems renumber their inodes with each mount.
  const bool is_same =
      before == DataOrigin{} ? record.was_copied_from(current) : before.created == current.created;
  return is_same ? DataLoss::kNone : DataLoss::kReplaced;
}

bool has_returned(const BackupItem& record, const BackupItem& current) {
  if (record.kind == BackupKind::kImage) return record.image_id == current.image_id;
  // These keep their origins while other data takes their place.
  if (record.loss == DataLoss::kEmptied || record.loss == DataLoss::kOverwritten ||
      (record.loss == DataLoss::kNotRestored && !record.is_per_node()))
    return false;
  if (record.loss == DataLoss::kUncovered && record.origin == DataOrigin{})
    return !current.is_empty &&
           compare_origins(record, current.origin, /*is_replaceable=*/false) == DataLoss::kNone;
  return !current.is_empty && record.origin != DataOrigin{} && current.origin != DataOrigin{} &&
         compare_origins(record, current.origin, /*is_replaceable=*/false) == DataLoss::kNone &&
         (current.origin.created != WallTime{} || record.was_copied_from(current.origin));
}

bool was_discarded(const BackupItem& record, const std::vector<BackupItem>& discarded) {
  const bool is_image = record.kind == BackupKind::kImage;
  return std::ranges::any_of(discarded, [&](const BackupItem& removal) {
    if (removal.name != (is_image ? record.image_tag : record.name) && removal.name != record.image_id)
      return false;
    const bool has_volume_origin = record.origin != DataOrigin{} && record.host_path().empty();
    if (has_volume_origin) return record.was_copied_from(removal.origin);
    return removal.origin.created <= record.copy.time && record.copy.time <= removal.copy.time;
  });
}

}  // namespace panal
