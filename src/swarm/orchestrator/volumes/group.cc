#include "swarm/orchestrator/volumes/group.h"

#include <algorithm>

#include "base/backoff.h"
#include "model/cluster_state.h"
#include "swarm/scheduler/scheduler.h"

namespace panal {

static constexpr Duration kMinNodeBackoff = 15s, kMaxNodeBackoff = 10min;
static constexpr Duration kFailureMemory = 1h;
static constexpr size_t kMaxFailures = 16;
// A copy must leave this much of the disk free, and at least a tenth of it.
static constexpr uint64_t kMinFreeBytes = 2'000'000'000;

// Whether the service has at least one replica or, for a job, an unfinished task that should run.
static bool wants_task(const Draft& draft, const Service& service) {
  if (!is_job(service.spec.mode)) return desired_replicas(service) > 0;
  return std::ranges::any_of(draft.tasks_of(service.meta.id), [&](const std::string& id) {
    const ClusterTask& task = *draft.task(id);
    return should_run(task) && !is_terminal(task.status.state);
  });
}

VolumeGroup::VolumeGroup(Draft& target_draft, const VolumeObservations& observed, const SharedVolumes& shared)
    : draft(target_draft), observations(observed) {
  for (const auto& id : shared.volume_ids) volumes.push_back(*draft.volume(id));
  for (const auto& id : shared.service_ids) {
    services.push_back(draft.service(id));
    if (wants_task(draft, *services.back())) active_services.push_back(services.back());
  }
}

void VolumeGroup::write_changes() {
  for (const ClusterVolume& volume : volumes)
    if (volume != *draft.volume(volume.meta.id)) draft.put(volume);
}

void VolumeGroup::wait_for_nodes() const {
  WaitCondition& condition = draft.wait_condition(subject());
  condition.needs_node = true;
  condition.needs_resources = true;
}

// ---- Nodes and tasks

bool VolumeGroup::is_ready(const std::string& node_id) const {
  const Node* node = draft.node(node_id);
  return node && node->state == NodeState::kReady;
}

bool VolumeGroup::is_lost(const std::string& node_id) const {
  const Node* node = draft.node(node_id);
  return !node || !is_presumed_up(*node);
}

bool VolumeGroup::is_eligible(const Node& node) const {
  if (node.spec.availability == Availability::kDrain) return false;
  // The placement of a stopped service or a finished job counts only if no service is active.
  return std::ranges::all_of(
      active_services.empty() ? services : active_services,
      [&](const Service* service) { return satisfies_placement(service->spec.task, node); });
}

bool VolumeGroup::may_hold_replica(const ClusterVolume& volume, const Node& node) const {
  return is_eligible(node) ||
         (node.spec.availability != Availability::kDrain && accepts_replica(node, volume.name));
}

// Frees what the services' tasks hold on the node, and then claims it for their successors one by one,
// because two services may each fit although both do not. The inventory is restored afterwards.
bool VolumeGroup::can_run_services(const Node& node) const {
  if (!is_schedulable(node) || !is_eligible(node)) return false;
  std::vector<const ClusterTask*> current;
  for (const Service* service : active_services)
    for (const auto& id : draft.tasks_of(service->meta.id))
      if (const ClusterTask* task = draft.task(id); task->node_id == node.meta.id && is_placed(*task))
        current.push_back(task);
  for (const ClusterTask* task : current) draft.inventory.release(*task);

  std::vector<ClusterTask> successors;
  for (const Service* service : active_services) {
    auto successor = try_place(draft, *service, node);
    if (!successor) break;
    draft.inventory.hold(*successor);
    successors.push_back(std::move(*successor));
  }

  for (const ClusterTask& task : successors) draft.inventory.release(task);
  for (const ClusterTask* task : current) draft.inventory.hold(*task);
  return successors.size() == active_services.size();
}

bool VolumeGroup::has_live_task(const ClusterVolume& volume) const {
  return std::ranges::any_of(draft.base.indexes.tasks_by_node(volume.primary), [&](const std::string& id) {
    const ClusterTask* task = draft.task(id);
    return task && is_placed(*task) && mounts_volume(draft.base, task->spec, volume.name);
  });
}

// ---- Reports

// A connected node's own report decides. For any other node, the nodes that hold the volume may have heard
// from it more recently than the leader, so their reports count, too.
SnapshotId VolumeGroup::snapshot_on(const ClusterVolume& volume, const std::string& node_id) const {
  const VolumeReport* own = observations.report(volume, node_id);
  SnapshotId snapshot = own ? own->snapshot : SnapshotId{};
  if (observations.is_connected(node_id)) return snapshot;
  for (const std::string& member : member_nodes(volume))
    if (const VolumeReport* report = observations.report(volume, member))
      for (const ReplicaProgress& replica : report->replicas)
        if (replica.node_id == node_id) snapshot = std::max(snapshot, replica.snapshot);
  return snapshot;
}

const OperationProgress* VolumeGroup::progress_of(const ClusterVolume& volume) const {
  const VolumeReport* report = observations.report(volume, volume.primary);
  return report && volume.operation && report->operation.id == volume.operation->id ? &report->operation
                                                                                    : nullptr;
}

bool VolumeGroup::supports_snapshots(const std::string& node_id) const {
  const auto* storage = observations.storage(node_id);
  return !storage || storage->snapshot_error.empty();
}

bool VolumeGroup::has_room(const ClusterVolume& volume, const std::string& node_id) const {
  const auto* storage = observations.storage(node_id);
  if (!storage || storage->total_bytes == 0) return true;
  const VolumeReport* primary = observations.report(volume, volume.primary);
  const uint64_t reserve = std::max(kMinFreeBytes, storage->total_bytes / 10);
  const auto fits_into = [&](uint64_t free_bytes) {
    return free_bytes >= reserve && free_bytes - reserve >= (primary ? primary->size_bytes : 0);
  };
  if (fits_into(storage->free_bytes)) return true;
  // The copies of removed volumes are deleted if the node needs their space.
  uint64_t reclaimable_bytes = 0;
  for (const std::string& id : draft.base.indexes.volumes_by_node(node_id))
    if (const ClusterVolume& other = *draft.base.volume(id); other.removal)
      if (const VolumeReport* report = observations.report(other, node_id))
        reclaimable_bytes += report->size_bytes + report->snapshot_bytes;
  return fits_into(storage->free_bytes + reclaimable_bytes);
}

// ---- Failures

const VolumeNodeFailure* VolumeGroup::recent_failure(const ClusterVolume& volume,
                                                     const std::string& node_id) const {
  const auto it = std::ranges::find(volume.failures, node_id, &VolumeNodeFailure::node_id);
  return it == volume.failures.end() || has_elapsed(draft.now, it->time, kFailureMemory) ? nullptr : &*it;
}

void VolumeGroup::record_failure(ClusterVolume& volume, const std::string& node_id,
                                 const std::string& error) const {
  const VolumeNodeFailure* previous = recent_failure(volume, node_id);
  VolumeNodeFailure failure{node_id, error, previous ? previous->count + 1 : 1, draft.now};
  std::erase_if(volume.failures,
                [&](const VolumeNodeFailure& other) { return other.node_id == failure.node_id; });
  volume.failures.push_back(std::move(failure));
  if (volume.failures.size() > kMaxFailures) volume.failures.erase(volume.failures.begin());
}

bool VolumeGroup::is_backing_off(const ClusterVolume& volume, const std::string& node_id) const {
  const VolumeNodeFailure* failure = recent_failure(volume, node_id);
  if (!failure) return false;
  const Duration backoff = backoff_delay(kMinNodeBackoff, kMaxNodeBackoff, std::max(failure->count, 1U) - 1);
  // If the backoff has not ended, has_elapsed() also schedules the pass for its end.
  return !draft.has_elapsed(subject(), failure->time, backoff);
}

// ---- Choosing the primary

namespace {

// Compared member by member; the greater rank is the better node.
struct PrimaryRank {
  int64_t reliability = 0;  // the negated number of recent failures
  bool supports_snapshots = false;
  size_t primaries = 0, replicas = 0;  // of the group's volumes that the node has
  SnapshotId newest_replica;
  bool has_room = true;
  int64_t idleness = 0;  // the negated number of tasks
  auto operator<=>(const PrimaryRank&) const = default;
};

}  // namespace

static PrimaryRank rank_primary(const VolumeGroup& group, const std::string& node_id) {
  PrimaryRank rank;
  rank.supports_snapshots = group.supports_snapshots(node_id);
  rank.idleness = -static_cast<int64_t>(group.draft.inventory.task_count_on(node_id));
  for (const ClusterVolume& volume : group.volumes) {
    if (const VolumeNodeFailure* failure = group.recent_failure(volume, node_id))
      rank.reliability -= failure->count;
    const VolumeRole role = role_of(volume, node_id);
    const SnapshotId snapshot =
        role == VolumeRole::kReplica ? group.snapshot_on(volume, node_id) : SnapshotId{};
    rank.primaries += role == VolumeRole::kPrimary;
    rank.replicas += snapshot.is_set();
    rank.newest_replica = std::max(rank.newest_replica, snapshot);
    // A node that already has the data needs no room for another copy.
    rank.has_room &= role == VolumeRole::kPrimary || snapshot.is_set() || group.has_room(volume, node_id);
  }
  return rank;
}

const Node* choose_primary(const VolumeGroup& group) {
  const Node* best = nullptr;
  PrimaryRank best_rank;
  for (const auto& [id, node] : group.draft.base.nodes) {
    const PrimaryRank rank = rank_primary(group, id);
    const auto is_backing_off = [&](const ClusterVolume& volume) { return group.is_backing_off(volume, id); };
    if ((best && rank <= best_rank) || !group.can_run_services(node) ||
        std::ranges::any_of(group.volumes, is_backing_off))
      continue;
    best = &node;
    best_rank = rank;
  }
  if (!best) group.wait_for_nodes();
  return best;
}

}  // namespace panal
