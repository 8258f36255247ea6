#include "swarm/scheduler/placement_trial.h"

namespace panal {

bool is_paused_without_failures(const Service& service) {
  // Without a target version, the status is from a release that did not store the number of failures.
  return is_rollout_paused(service) && service.update->target_version != 0 && service.update->failures == 0;
}

PlacementTrial::Outcome PlacementTrial::try_replace(const ClusterTask& task, OldTask old) {
  const auto node_id = replace(task, old);
  if (node_id) return {.node_id = *node_id};
  const LeavingTasks& leaving = leaving_tasks(task.service_id);
  if (fits_after(leaving.updating, task, old)) return {};
  if (old == OldTask::kKeepsRunning) {
    // What the successor would lack even without the old task is the more useful reason.
    const size_t start = changes_.size();
    const auto alone = replace(task, OldTask::kStops);
    undo_to(start);
    return {.obstacle = (alone ? node_id : alone).error()};
  }
  if (!leaving.outdated.empty() && !fits_after(leaving.outdated, task, old))
    if (const auto swapped = swap_with_outdated(task)) return {.node_id = *swapped};
  return {.obstacle = node_id.error()};
}

// Returns the node of the task's successor. After a failure, the inventory is unchanged.
PlacementTrial::NodeOrWait PlacementTrial::replace(const ClusterTask& task, OldTask old) {
  const size_t start = changes_.size();
  if (old == OldTask::kStops) release(task);
  auto successor = place_(task);
  if (!successor) {
    undo_to(start);
    return std::unexpected(std::move(successor.error()));
  }
  draft_.inventory.hold(*successor);
  changes_.push_back({std::move(*successor)});
  return changes_.back().task.node_id;
}

// Whether the successor fits after the stopping tasks have ended, and those of `replaced` whose own
// successors fit. It must not fit now.
bool PlacementTrial::fits_after(const Tasks& replaced, const ClusterTask& task, OldTask old) {
  if (leaving_->stopping.empty() && replaced.empty()) return false;
  const size_t start = changes_.size();
  for (const ClusterTask* other : leaving_->stopping) release(*other);
  for (const ClusterTask* other : replaced) reserve(*other);
  const bool fits = replace(task, old).has_value();
  undo_to(start);
  return fits;
}

// Updates may need each other's ports or devices, so one task has to stop first. Returns the node of its
// successor if all successors fit once all old tasks have stopped.
PlacementTrial::NodeOrWait PlacementTrial::swap_with_outdated(const ClusterTask& task) {
  const size_t start = changes_.size();
  for (const ClusterTask* other : leaving_->outdated) release(*other);
  auto node_id = replace(task, OldTask::kStops);
  for (const ClusterTask* other : leaving_->outdated)
    if (node_id)
      if (auto placed = replace(*other, OldTask::kStops); !placed) node_id = std::move(placed);
  if (!node_id) undo_to(start);
  return node_id;
}

const PlacementTrial::LeavingTasks& PlacementTrial::leaving_tasks(const std::string& service_id) {
  if (leaving_) return *leaving_;
  LeavingTasks& leaving = leaving_.emplace();
  for (const auto& [id, stored] : draft_.base.tasks) {
    const ClusterTask* task = is_placed(stored) && reserves_resources(stored) ? draft_.task(id) : nullptr;
    if (!task || !is_placed(*task)) continue;
    const Service* service = draft_.service(task->service_id);
    if (!service || !should_run(*task) || !task->serving) {
      leaving.stopping.push_back(task);
      continue;
    }
    if (task->service_id == service_id || task->spec_version == service->spec_version) continue;
    if (is_rollout_active(*service)) leaving.updating.push_back(task);
    if (is_rollout_active(*service) || is_paused_without_failures(*service)) leaving.outdated.push_back(task);
  }
  return leaving;
}

void PlacementTrial::release(const ClusterTask& task) {
  if (!is_placed(task) || !released_.insert(task.meta.id).second) return;
  draft_.inventory.release(task);
  changes_.push_back({task, /*is_release=*/true});
}

// Reverts all but the first `count` changes.
void PlacementTrial::undo_to(size_t count) {
  for (; changes_.size() > count; changes_.pop_back()) {
    const auto& [task, is_release] = changes_.back();
    if (is_release) {
      draft_.inventory.hold(task);
      released_.erase(task.meta.id);
    } else {
      draft_.inventory.release(task);
    }
  }
}

}  // namespace panal
