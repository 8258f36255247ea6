#include "swarm/volumes/transitions.h"

#include <algorithm>
#include <utility>

namespace panal {

// The number of epochs that a volume's history keeps. A copy from an older epoch counts as diverged, which
// errs on the side of keeping data.
static constexpr size_t kMaxHistory = 32;

void add_replica(ClusterVolume& volume, const std::string& node_id) {
  std::erase(volume.retired, node_id);
  if (std::ranges::count(volume.replicas, node_id) == 0) volume.replicas.push_back(node_id);
}

void retire_node(ClusterVolume& volume, const std::string& node_id) {
  if (std::ranges::count(volume.retired, node_id) == 0) volume.retired.push_back(node_id);
  std::erase(volume.replicas, node_id);
}

void start_epoch(ClusterVolume& volume, EpochStart start) {
  if (!volume.primary.empty() && volume.has_data) add_replica(volume, volume.primary);
  if (!volume.primary.empty() && !volume.has_data) retire_node(volume, volume.primary);
  std::erase(volume.replicas, start.node_id);
  std::erase(volume.retired, start.node_id);
  volume.primary = start.node_id;
  volume.epoch = std::max(volume.epoch + 1, start.epoch);
  volume.failover_target.clear();
  std::erase(volume.stale_replicas, start.node_id);

  // The lease counts as enforced at once, because the node learns of its new role and of the failover mode in
  // the same assignment.
  volume.is_lease_enforced = volume.options.failover == FailoverMode::kAuto;
  volume.lease_extension = 0;

  start.epoch = volume.epoch;
  volume.history.push_back(std::move(start));
  if (volume.history.size() > kMaxHistory) volume.history.erase(volume.history.begin());
}

void start_creation(ClusterVolume& volume, const std::string& node_id, VolumeOperationKind kind,
                    WallTime now) {
  finish_operation(volume, "another request has replaced it", now);
  if (volume.primary != node_id) start_epoch(volume, {.node_id = node_id, .time = now});
  // Only an existing local volume can have tasks that must stop first.
  const bool is_adoption = kind == VolumeOperationKind::kAdopt;
  volume.operation = {
      .id = ++volume.operation_count,
      .kind = kind,
      .phase = is_adoption ? VolumeOperationPhase::kStopping : VolumeOperationPhase::kExecuting,
      .started = now};
}

void start_move(ClusterVolume& volume, const std::string& target, WallTime now) {
  std::erase(volume.retired, target);
  volume.operation = {
      .id = ++volume.operation_count, .kind = VolumeOperationKind::kMove, .target = target, .started = now};
}

void finish_operation(ClusterVolume& volume, std::string error, WallTime now) {
  const auto operation = std::exchange(volume.operation, std::nullopt);
  if (!operation) return;
  if (!operation->target.empty()) add_replica(volume, operation->target);
  volume.last_result = {operation->id, operation->kind, operation->target, std::move(error), now};
}

void start_removal(ClusterVolume& volume, WallTime now) {
  constexpr size_t kNameBytes = 160, kIdBytes = 12;  // The result is within the limit for names.
  finish_operation(volume, "the volume was removed", now);
  volume.removal = {volume.name, now};
  volume.name = volume.name.substr(0, kNameBytes) + "-removed-" + volume.meta.id.substr(0, kIdBytes);
  // `driver_options` keeps these for an undeletion.
  volume.options.keep.clear();
  volume.options.backup_directory.clear();
  volume.options.backup_keep.clear();
  volume.options.failover = FailoverMode::kManual;
  volume.is_lease_enforced = false;
  volume.failover_target.clear();
  volume.hooks.clear();
  volume.wait_reason.clear();
  volume.replica_warning.clear();
}

void mark_removed(ClusterVolume& volume, WallTime now) {
  finish_operation(volume, "the volume was removed", now);
  for (const std::string& node_id : member_nodes(volume)) retire_node(volume, node_id);
  volume.primary.clear();
  volume.failover_target.clear();
  volume.removal.reset();
  volume.is_removed = true;
}

}  // namespace panal
