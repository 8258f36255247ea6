#include "agent/volumes/decisions.h"

#include <algorithm>

#include "agent/volumes/lineage.h"
#include "base/path.h"

namespace panal {

static constexpr size_t kMaxSnapshotNameLength = 128;

// Returns a value that orders the states of a volume by the progress of its operations. An operation passes
// through its phases in order, and then disappears.
static auto position_of(const ClusterVolume& volume) {
  const int ended = static_cast<int>(VolumeOperationPhase::kExecuting) + 1;
  const int phase = volume.operation ? static_cast<int>(volume.operation->phase) : ended;
  return std::pair(volume.operation_count, phase);
}

bool is_outdated(const ClusterVolume& assigned, const ClusterVolume& known) {
  // A removal is final, so only a state without it can be outdated.
  if (assigned.is_removed || known.is_removed) return !assigned.is_removed;
  if (assigned.epoch != known.epoch) return assigned.epoch < known.epoch;
  // In the last phase of a move, an earlier state would lift the seal while the target may become the
  // primary.
  const bool is_sealed = known.operation && known.operation->kind == VolumeOperationKind::kMove &&
                         known.operation->phase == VolumeOperationPhase::kExecuting;
  return is_sealed && position_of(assigned) < position_of(known);
}

bool starts_new_term(const ClusterVolume& assigned, const ClusterVolume& known, const std::string& node_id) {
  const auto term_of = [&node_id](const ClusterVolume& volume) {
    // Until the volume has data, each step of its creation is a new term.
    const bool is_creating = !volume.has_data && volume.operation;
    return std::tuple(role_of(volume, node_id), volume.epoch, volume.is_removed, volume.has_data, volume.name,
                      volume.options.size_bytes, is_creating ? volume.operation->id : 0,
                      is_creating ? volume.operation->phase : VolumeOperationPhase::kPreparing);
  };
  return term_of(assigned) != term_of(known);
}

bool has_diverged(const ClusterVolume& volume, const DataVersion& version) {
  // Whatever the primary of the current epoch has sent is part of the current data.
  return version.is_promotable && version.sender_epoch != volume.epoch &&
         !descends_from(volume, version.snapshot);
}

std::set<std::string> needed_trees(const VolumeCopy& copy) {
  std::set<std::string> needed;
  for (const KeptSnapshot& snapshot : copy.record.named) needed.insert(tree_name(snapshot));
  // A nonzero `primary_epoch` marks the data of a primary, which keeps its latest snapshot.
  if (copy.record.primary_epoch != 0) needed.insert(tree_name(copy.record.version.snapshot));
  needed.insert(tree_name(copy.record.fallback.snapshot));
  for (const auto& [node_id, link] : copy.primary.links) {
    // A replica has the snapshot that it last acknowledged, or the one being sent if that acknowledgement was
    // lost.
    needed.insert(tree_name(link->progress.snapshot));
    needed.insert(tree_name(link->sending));
    if (link->has_responded) continue;
    for (const SnapshotId& id : copy.primary.inherited) needed.insert(tree_name(id));
  }
  return needed;
}

bool is_valid_snapshot_name(const std::string& name) {
  return name.size() <= kMaxSnapshotNameLength && is_valid_name(name, /*min_length=*/1);
}

SnapshotId next_snapshot_id(const VolumeCopy& copy) {
  const SnapshotId& latest = copy.record.version.snapshot;
  const uint64_t epoch = copy.record.primary_epoch;
  return {epoch, latest.epoch == epoch ? latest.number + 1 : 1};
}

Duration slowest_transfer(const VolumeCopy& copy) {
  Duration slowest{};
  for (const auto& [node_id, link] : copy.primary.links) slowest = std::max(slowest, link->last_duration);
  return slowest;
}

Duration effective_interval(Duration interval, Duration transfer) {
  return 2 * transfer > interval ? std::chrono::ceil<std::chrono::seconds>(2 * transfer) : interval;
}

std::optional<DataVersion> next_version_to_send(const VolumeCopy& copy, const ReplicaContents& replica) {
  const DataVersion& latest = copy.record.version;
  for (const KeptSnapshot& snapshot : copy.record.named) {
    const bool is_ahead = replica.version.snapshot < snapshot.id && snapshot.id < latest.snapshot;
    if (!replica.supports_snapshots || !is_ahead || std::ranges::count(replica.named, snapshot) > 0 ||
        !copy.snapshots.contains(tree_name(snapshot)))
      continue;
    DataVersion version = earlier_version(latest, snapshot.id, snapshot.time);
    // An intermediate snapshot does not change whether the replica may become the primary.
    version.is_promotable = replica.version.is_promotable;
    return version;
  }
  const bool is_current = replica.version.snapshot == latest.snapshot && replica.version.is_promotable;
  if (is_current || copy.snapshots.find(latest.snapshot).empty()) return std::nullopt;
  return latest;
}

Result<> check_delivery(const SnapshotId& delivered, const ReplicaContents& replica) {
  if (!delivered.is_set() || replica.version.snapshot == delivered) return {};
  return fail(Code::kUnavailable, "the replica has not kept the snapshot that it received");
}

Result<> check_move_target(const VolumeCopy& copy, const ReplicaContents& replica) {
  for (const KeptSnapshot& snapshot : copy.record.named) {
    // The move loses nothing if the replica has the snapshot, or if this node has no data for it either.
    if (std::ranges::count(replica.named, snapshot) > 0 || !copy.snapshots.contains(tree_name(snapshot)))
      continue;
    // The replica will still pass this snapshot on its way to the latest one.
    if (replica.supports_snapshots && replica.version.snapshot < snapshot.id) continue;
    const std::string cause =
        replica.supports_snapshots ? "the node's copy is newer than it" : "the node cannot take snapshots";
    return fail(Code::kConflict, kWouldLoseSnapshots,
                "the move would lose snapshot " + snapshot.name + ", because " + cause +
                    ": remove it with \"panal volume snapshot --rm\", or choose another node");
  }
  return {};
}

}  // namespace panal
