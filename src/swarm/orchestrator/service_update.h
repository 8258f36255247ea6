// Applies a new spec to a service, and decides whether that starts a rolling update. It also records the task
// timestamps that the update is later evaluated by. The API, the policies and the rollout all change specs
// through these functions.
#pragma once
#include "model/cluster.h"

namespace panal {

bool is_rolling_back(const Service& service);
// Whether an update or a rollback is in progress or paused.
bool has_unfinished_update(const Service& service);
// Returns the update or rollback settings that currently apply, with defaults filled in.
UpdateConfig effective_update_config(const Service& service);
// A singleton has one replica and the stop-first order. Two of its tasks must never run at the same time.
bool is_singleton(const Service& service);
// How long a singleton task stays on a node whose daemon has shut down cleanly. This is long enough for an
// upgrade.
constexpr Duration kDaemonRestartGrace = std::chrono::minutes(5);
// Whether a node that is down is still within that period. Its containers keep running, so a singleton must
// not be replaced.
bool is_in_restart_grace(const Node& node, WallTime now);
// Whether the node's containers are reachable, as far as the managers know: the node is ready, or only its
// daemon is down.
inline bool is_node_serving(const Node& node) {
  return node.state == NodeState::kReady || node.restart_grace_until != WallTime{};
}
// Whether two specs produce identical tasks, so that changing from one to the other needs no rolling update.
bool produce_same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                        const std::vector<PortConfig>& b_ports);
// Whether the task already satisfies the spec. `node` is the task's node: a new placement does not replace a
// task whose node still qualifies.
bool task_matches_spec(const ClusterTask& task, const ServiceSpec& spec, const Node* node);
// Sets the spec of a service that is being created.
void set_initial_spec(Service& service, ServiceSpec spec, WallTime now);
// Sets a new spec. It decides whether tasks must be replaced, and what becomes of an update in progress.
void change_spec(Service& service, ServiceSpec next, bool is_rollback, WallTime now);
// Rolls back a failed update, including the registry credentials. The service then has no previous spec.
void roll_back_service(Service& service, std::string reason, WallTime now);

// Records a status from the task's agent. `now` is the time at which the leader received it.
void apply_task_status(ClusterTask& task, TaskStatus status, WallTime now);
bool is_running_healthy(const ClusterTask& task);
// Whether the task's latest status came more than this long after it started. False if it never started.
bool ran_longer_than(const ClusterTask& task, int64_t nanoseconds);

}  // namespace panal
