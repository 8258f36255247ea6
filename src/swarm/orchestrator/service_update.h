// What a service's update is about: its settings, what a new spec replaces, and what is known of how a task
// came up.
#pragma once
#include "model/cluster.h"

namespace panal {

bool is_rolling_back(const Service& service);
/// Under way, or paused.
bool has_unfinished_update(const Service& service);
/// The update settings in force, defaults filled in.
UpdateConfig effective_update_config(const Service& service);
/// Two of its tasks must never run side by side, whatever happens to the first: one replica, and stop-first.
bool is_singleton(const Service& service);
/// How long a single replica stays on a node whose daemon has ended in order: long enough to upgrade it.
constexpr Duration kDaemonRestartGrace = std::chrono::minutes(5);
/// Whether it does, on a node that is down: its container runs on, and there must be no second one.
bool is_in_restart_grace(const Node& node, WallTime now);
/// Whether its containers answer, as far as managers know: it is ready, or only its daemon is down.
inline bool is_node_serving(const Node& node) {
  return node.state == NodeState::kReady || node.restart_grace_until != WallTime{};
}
/// Are the tasks of the one spec also those of the other?
bool produce_same_tasks(const TaskSpec& a, const std::vector<PortConfig>& a_ports, const TaskSpec& b,
                        const std::vector<PortConfig>& b_ports);
/// Has a task all that this spec asks for? `node` is where it runs: a new placement moves nothing that fits.
bool task_matches_spec(const ClusterTask& task, const ServiceSpec& spec, const Node* node);
/// Of a service that is being made.
void set_initial_spec(Service& service, ServiceSpec spec, WallTime now);
/// A user's new spec: decides whether tasks must be replaced and what becomes of an update under way. `back`:
/// asked for as a rollback.
void change_spec(Service& service, ServiceSpec next, bool is_rollback, WallTime now);
/// An update that failed goes back, credentials and all. There is then no other spec to roll back to.
void roll_back_service(Service& service, std::string reason, WallTime now);

/// What a worker says of its task, heard by the leader at `now`.
void apply_task_status(ClusterTask& task, TaskStatus status, WallTime now);
bool is_running_healthy(const ClusterTask& task);
/// Since it came up; false for a task that never did.
bool ran_longer_than(const ClusterTask& task, int64_t nanoseconds);

}  // namespace panal
