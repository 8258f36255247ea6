#include "swarm/stacks/task_progress.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/spec/held_tasks.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/verdict/slot_faults.h"
#include "swarm/volumes/mounts.h"

namespace panal::stacks {

// The store has only the coarse progress of a copy, and none of a pull, which its node ends if it stalls.
static constexpr Duration kUnseenProgressTimeout = 1h;
// The default grace period, and the time that a drain takes before it.
static constexpr Duration kShortestStop = 30s;

static bool is_copying_volume(const Store& store, const TaskSpec& spec, WallTime now) {
  return std::ranges::any_of(cluster_volume_names(store, spec), [&](const std::string& name) {
    const ClusterVolume* volume = store.volume_by_name(name);
    return volume && volume->operation && volume->operation->error.empty() &&
           !has_elapsed(now, volume->meta.updated, kUnseenProgressTimeout);
  });
}

bool is_in_stop_grace(const ClusterTask& task, WallTime now) {
  const Duration grace = clamped_duration(task.spec.container.stop_grace_period.value_or(0));
  return (!should_run(task) || !task.serving) && is_placed(task) &&
         !has_elapsed(now, task.meta.updated, grace + kShortestStop);
}

bool is_task_in_progress(const Store& store, const ClusterTask& task, WallTime now) {
  const Node* node = store.node(task.node_id);
  if (!node || !is_node_serving(*node) || is_terminal(task.status.state)) return false;
  if (!should_run(task) || !task.serving) return is_in_stop_grace(task, now);
  if (task.status.state == TaskState::kPreparing && task.status.wait_reason == WaitReason::kNone)
    return !has_elapsed(now, task.status.time, kUnseenProgressTimeout);
  if (task.status.state >= TaskState::kStarting) return may_await_health_check(task, now);
  const std::string hold = find_restore_hold(store, task);
  return !hold.empty() && hold != kRehearsalHold;
}

bool has_task_in_progress(const Store& store, const Service& service, WallTime now) {
  return is_copying_volume(store, service.spec.task, now) ||
         std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), [&](const std::string& id) {
           return is_task_in_progress(store, *store.task(id), now);
         });
}

}  // namespace panal::stacks
