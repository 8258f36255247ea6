#include "model/cluster_volume.h"

#include <algorithm>
#include <array>

#include "model/cluster_volume_json.h"
#include "model/enum_names.h"

namespace panal {

PANAL_RECORD_MEMBERS(ClusterVolume);
bool ClusterVolume::operator==(const ClusterVolume&) const = default;
PANAL_JSON(, ClusterVolume)

static constexpr std::array<std::string_view, 2> kFailoverModes = {"manual", "auto"};
static constexpr std::array<std::string_view, 3> kEpochCauses = {"create", "move", "failover"};
static constexpr std::array<std::string_view, 3> kOperationKinds = {"create", "adopt", "move"};
static constexpr std::array<std::string_view, 3> kOperationPhases = {"preparing", "stopping", "executing"};

std::string_view name_of(FailoverMode value) { return kFailoverModes[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, FailoverMode& value) { return find_enum(kFailoverModes, name, value); }
std::string_view name_of(EpochCause value) { return kEpochCauses[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, EpochCause& value) { return find_enum(kEpochCauses, name, value); }
std::string_view name_of(VolumeOperationKind value) { return kOperationKinds[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, VolumeOperationKind& value) {
  return find_enum(kOperationKinds, name, value);
}
std::string_view name_of(VolumeOperationPhase value) { return kOperationPhases[static_cast<size_t>(value)]; }
bool from_name(std::string_view name, VolumeOperationPhase& value) {
  return find_enum(kOperationPhases, name, value);
}

VolumeRole role_of(const ClusterVolume& volume, const std::string& node_id) {
  if (node_id.empty()) return VolumeRole::kNone;
  if (volume.primary == node_id) return VolumeRole::kPrimary;
  if (std::ranges::count(volume.replicas, node_id) > 0 ||
      (volume.operation && volume.operation->target == node_id))
    return VolumeRole::kReplica;
  return std::ranges::count(volume.retired, node_id) > 0 ? VolumeRole::kRetired : VolumeRole::kNone;
}

std::vector<std::string> member_nodes(const ClusterVolume& volume) {
  std::vector<std::string> nodes;
  const auto add = [&nodes](const std::string& id) {
    if (!id.empty() && std::ranges::count(nodes, id) == 0) nodes.push_back(id);
  };
  add(volume.primary);
  if (volume.operation) add(volume.operation->target);
  std::ranges::for_each(volume.replicas, add);
  std::ranges::for_each(volume.retired, add);
  return nodes;
}

const EpochStart* find_epoch(const ClusterVolume& volume, uint64_t epoch) {
  const auto it = std::ranges::find(volume.history, epoch, &EpochStart::epoch);
  return it == volume.history.end() ? nullptr : &*it;
}

// Follows each epoch back to the snapshot that it started from. This skips epochs that were abandoned.
bool descends_from(const ClusterVolume& volume, const SnapshotId& snapshot) {
  // A copy without a snapshot has no data that could have diverged.
  if (!snapshot.is_set() || snapshot.epoch == volume.epoch) return true;
  for (const EpochStart* start = find_epoch(volume, volume.epoch); start;) {
    // The data continues from `base`, so the later snapshots of that epoch were left behind.
    if (start->base.epoch == snapshot.epoch) return snapshot.number <= start->base.number;
    // Either the chain has skipped the snapshot's epoch, or the history is invalid and would make this loop
    // endless.
    if (start->base.epoch < snapshot.epoch || start->base.epoch >= start->epoch) return false;
    start = find_epoch(volume, start->base.epoch);
  }
  return false;
}

}  // namespace panal
