#include "swarm/volumes/task_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/volumes/mounts.h"
#include "swarm/volumes/transitions.h"

namespace panal {

// Returns the volume with the draft's uncommitted changes, or null.
static const ClusterVolume* find_volume(const Draft& draft, const std::string& name) {
  const ClusterVolume* stored = draft.base.volume_by_name(name);
  return stored ? draft.volume(stored->meta.id) : nullptr;
}

static std::string describe_operation(const Store& store, const ClusterVolume& volume) {
  const VolumeOperation& operation = *volume.operation;
  const std::string primary = node_name(store, volume.primary);
  if (operation.kind == VolumeOperationKind::kCreate)
    return "creating volume " + volume.name + " on " + primary;
  if (operation.kind == VolumeOperationKind::kAdopt)
    return "adopting volume " + volume.name + " on " + primary;

  constexpr uint64_t kMegabyte = 1'000'000;
  std::string text = fmt::format("copying volume {} from {} to {}", volume.name, primary,
                                 node_name(store, operation.target));
  if (operation.total_bytes >= kMegabyte)
    text +=
        fmt::format(": {} of {} MB", operation.copied_bytes / kMegabyte, operation.total_bytes / kMegabyte);
  return operation.error.empty() ? text : text + " (retrying: " + operation.error + ")";
}

// Returns why no task may start on the volume's primary, or an empty string.
static std::string explain_wait(const Store& store, const ClusterVolume& volume) {
  if (!volume.wait_reason.empty()) return volume.wait_reason;
  if (!volume.operation) return {};
  // A task may start during the long first phase of a requested move. If the leader has started the move by
  // itself, the primary cannot run the task.
  const bool may_start =
      volume.operation->is_requested && volume.operation->phase == VolumeOperationPhase::kPreparing;
  return may_start ? "" : describe_operation(store, volume);
}

std::optional<VolumePlacement> find_volume_placement(const Draft& draft, const TaskSpec& spec) {
  const auto names = cluster_volume_names(draft.base, spec);
  if (names.empty()) return std::nullopt;
  VolumePlacement placement;
  std::set<std::string> primaries;
  bool has_all_data = true;
  for (const std::string& name : names) {
    const ClusterVolume* volume = find_volume(draft, name);
    if (!volume || volume->is_removed)
      return VolumePlacement{.wait_reason = "volume " + name + " does not exist"};
    if (placement.wait_reason.empty()) placement.wait_reason = explain_wait(draft.base, *volume);
    // A task that must wait for a move will run on the move's target.
    if (is_moving(*volume) && !placement.wait_reason.empty()) placement.node_id = volume->operation->target;
    placement.volumes.push_back({name, volume->meta.id, volume->epoch});
    primaries.insert(volume->primary);
    has_all_data &= volume->has_data;
  }
  // Otherwise the node is known only if all volumes have their data on the same one.
  if (placement.node_id.empty() && primaries.size() == 1 && has_all_data)
    placement.node_id = *primaries.begin();
  return placement;
}

VolumeDemand volume_demand(const Draft& draft, const ClusterTask& task) {
  if (!is_placed(task)) return VolumeDemand::kNone;
  VolumeDemand demand = VolumeDemand::kNone;
  for (const std::string& name : cluster_volume_names(draft.base, task.spec)) {
    const ClusterVolume* volume = find_volume(draft, name);
    // The task must stop unless it started with this volume in its current epoch. For example, one that
    // started before a `local` volume was converted to a cluster volume still has the former mounted.
    if (!volume || std::ranges::count(task.volumes, TaskVolume{name, volume->meta.id, volume->epoch}) == 0)
      return VolumeDemand::kStop;
    // Tasks keep running only in the first phase of a move, in which the data is copied ahead.
    if (volume->operation && volume->operation->phase != VolumeOperationPhase::kPreparing)
      return VolumeDemand::kStop;
    if (volume->operation || !volume->wait_reason.empty()) demand = VolumeDemand::kStay;
  }
  return demand;
}

bool is_fenced(const Draft& draft, const ClusterTask& task) {
  return std::ranges::any_of(task.volumes, [&](const TaskVolume& used) {
    const ClusterVolume* volume = draft.volume(used.id);
    return volume && volume->epoch != used.epoch;
  });
}

bool is_guarded_by_lease(const Draft& draft, const ClusterTask& task) {
  return should_run(task) && std::ranges::any_of(task.volumes, [&](const TaskVolume& used) {
           const ClusterVolume* volume = draft.volume(used.id);
           return volume && volume->is_lease_enforced;
         });
}

std::string volume_task_note(const Store& store, const ClusterTask& task) {
  if (!is_placed(task)) return {};
  for (const TaskVolume& used : task.volumes) {
    const ClusterVolume* volume = store.volume(used.id);
    if (!volume || volume->epoch != used.epoch) continue;
    if (!volume->wait_reason.empty()) return volume->wait_reason;
    if (volume->operation) return describe_operation(store, *volume);
    if (volume->diverged.empty()) continue;
    const DivergedVolume& diverged = volume->diverged.back();
    return fmt::format("volume {} has diverged data in the local volume {} on {}", volume->name,
                       diverged.name, node_name(store, diverged.node_id));
  }
  return {};
}

}  // namespace panal
