#include "agent/volumes/copy.h"

namespace panal {

VolumeRole VolumeCopy::role() const {
  if (volume.is_removed) return VolumeRole::kRetired;
  if (ownership == Ownership::kStandalone) return VolumeRole::kPrimary;
  return ownership == Ownership::kAssigned ? role_of(volume, node_id) : VolumeRole::kNone;
}

// Whether the store has skipped past `epoch` without knowing of it: the epoch lies between the last two in
// the volume's history. That happens after the swarm was restored from a backup.
static bool has_skipped_epoch(const ClusterVolume& volume, uint64_t epoch) {
  const auto& history = volume.history;
  return history.size() >= 2 && history[history.size() - 2].epoch < epoch && epoch < volume.epoch;
}

bool VolumeCopy::is_deposed() const {
  // Only a copy that has been the primary, and whose role the leader decides, can be deposed.
  if (record.primary_epoch == 0 || ownership != Ownership::kAssigned) return false;
  // Data that was written outside the swarm belongs to none of its epochs.
  if (role() != VolumeRole::kPrimary || record.was_standalone) return true;
  // If the leader has only confirmed this node as the primary, it keeps the writes since its last snapshot.
  return record.primary_epoch != volume.epoch && !has_skipped_epoch(volume, record.primary_epoch);
}

bool VolumeCopy::needs_lease() const {
  return ownership == Ownership::kAssigned && role() == VolumeRole::kPrimary &&
         volume.options.failover == FailoverMode::kAuto;
}

const VolumeOperation* VolumeCopy::move() const {
  return volume.operation && volume.operation->kind == VolumeOperationKind::kMove ? &*volume.operation
                                                                                  : nullptr;
}

const DataVersion& VolumeCopy::version() const {
  static const DataVersion kNoData;
  if (!has_directory) return kNoData;
  return received && record.primary_epoch == 0 ? *received : record.version;
}

bool VolumeCopy::is_sealed() const {
  return record.sealed_by_move != 0 || (move() && move()->phase == VolumeOperationPhase::kExecuting);
}

}  // namespace panal
