#include "agent/volumes/copy.h"

namespace panal {

VolumeRole VolumeCopy::role() const {
  if (volume.is_removed) return VolumeRole::kRetired;
  if (ownership == Ownership::kStandalone) return VolumeRole::kPrimary;
  return ownership == Ownership::kAssigned ? role_of(volume, node_id) : VolumeRole::kNone;
}

bool VolumeCopy::is_deposed() const {
  if (record.primary_epoch == 0 || ownership != Ownership::kAssigned) return false;
  return role() != VolumeRole::kPrimary || record.primary_epoch != volume.epoch || record.was_standalone;
}

bool VolumeCopy::needs_lease() const {
  return ownership == Ownership::kAssigned && role() == VolumeRole::kPrimary &&
         volume.options.failover == FailoverMode::kAuto;
}

const VolumeOperation* VolumeCopy::move() const {
  return volume.operation && volume.operation->kind == VolumeOperationKind::kMove ? &*volume.operation
                                                                                  : nullptr;
}

bool VolumeCopy::is_sealed() const {
  return record.sealed_by != 0 || (move() && move()->phase == VolumeOperationPhase::kExecuting);
}

}  // namespace panal
