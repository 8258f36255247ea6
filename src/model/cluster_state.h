// Predicates on the state of nodes, services and tasks. The orchestrator, the scheduler and the API share
// them, so that they agree on what "healthy" or "paused" means. Each one depends on a single object.
#pragma once
#include "model/cluster.h"

namespace panal {

// ---- Nodes

// Returns the name by which messages refer to the node.
inline const std::string& display_name(const Node& node) {
  return node.description.hostname.empty() ? node.meta.id : node.description.hostname;
}
// Whether the node is ready, or still has time to connect, as all nodes of a restored swarm do at first.
inline bool is_presumed_up(const Node& node) {
  return node.state == NodeState::kReady || node.state == NodeState::kUnknown;
}
// Whether the node accepts new tasks.
inline bool is_schedulable(const Node& node) {
  return node.state == NodeState::kReady && node.spec.availability == Availability::kActive;
}
// Whether the node's containers are reachable, as far as the managers know: the node is ready, or only its
// daemon is down.
inline bool is_node_serving(const Node& node) {
  return node.state == NodeState::kReady || node.restart_grace_until != WallTime{};
}
// How long a singleton task stays on a node whose daemon has shut down cleanly. This is long enough for an
// upgrade.
constexpr Duration kDaemonRestartGrace = std::chrono::minutes(5);
// Whether the node's daemon has shut down cleanly within the last kDaemonRestartGrace and has not returned.
// Its containers keep running, so a singleton must not be replaced.
bool is_in_restart_grace(const Node& node, WallTime now);

// ---- Services

// Whether the service gets no tasks until its next update.
inline bool is_run_withheld(const Service& service) {
  return service.withheld_version != 0 && service.withheld_version == service.spec_version;
}
// Whether an update or a rollback is in progress.
bool is_rollout_active(const Service& service);
// Whether an update or a rollback was paused by failures.
bool is_rollout_paused(const Service& service);
// Whether the latest rollout is a rollback, in any state.
bool is_rolling_back(const Service& service);
// Whether an update or a rollback is in progress or paused.
bool has_unfinished_update(const Service& service);
// Returns the update or rollback settings that currently apply, with defaults filled in.
UpdateConfig effective_update_config(const Service& service);
// A singleton has one replica, the stop-first order and no autoscaling. Two of its tasks must never run at
// the same time.
bool is_singleton(const Service& service);

// ---- Tasks

// Whether the leader wants the task to run.
inline bool should_run(const ClusterTask& task) { return task.desired_state <= TaskState::kRunning; }
// Whether the task is assigned to a node and has not ended.
inline bool is_placed(const ClusterTask& task) {
  return task.status.state >= TaskState::kAssigned && !is_terminal(task.status.state);
}
inline bool is_running_healthy(const ClusterTask& task) {
  return task.status.state == TaskState::kRunning && task.status.healthy;
}
// Whether the task completed, failed or was rejected, as opposed to being stopped.
bool has_self_terminated(const ClusterTask& task);
// Whether an agent may have received the task: it is assigned to a node, has started, or has ended by itself.
bool was_dispatched(const ClusterTask& task);
// Whether the task's latest status came more than this long after it started. False if it never started.
bool ran_longer_than(const ClusterTask& task, int64_t nanoseconds);

}  // namespace panal
