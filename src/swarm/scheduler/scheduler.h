// The scheduler assigns pending tasks to nodes. It filters the nodes, and then spreads each service's tasks
// over those that remain. If no node passes the filters, the task's status explains why. It does no I/O.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Whether the node satisfies the spec's constraints. The orchestrator uses this to place global tasks and to
// move tasks off nodes that no longer qualify.
bool satisfies_constraints(const TaskSpec& spec, const Node& node);
// Like satisfies_constraints(), but also checks the image's platforms and the devices that the node offers.
bool satisfies_placement(const TaskSpec& spec, const Node& node);
// Whether the task may have a running container on its node. A task on a node that is down counts as stopped,
// except during the restart grace period. A singleton's next task waits until none may.
bool may_be_running(const ClusterTask& task, const Node& node, WallTime now);

// The value of ClusterTask::next_node if no node would accept the successor.
inline constexpr const char* kNoNextNode = "none";

// Assigns each pending task of the draft's subjects to a node, or records why it stays pending.
void schedule(Draft& draft);

// Returns the task that the service would get on the node, with the resources that it would claim, or nullopt
// if a filter rejects the node. This ignores cluster volumes, and leaves the draft unchanged.
std::optional<ClusterTask> try_place(Draft& draft, const Service& service, const Node& node);

// Returns the successor that `task` would get from the service's current spec, with its node and the
// resources that it would claim, or fails with the reason why no node fits. Calls share their task counts,
// and leave the draft and its inventory unchanged.
using DryRunScheduler = std::function<std::expected<ClusterTask, Wait>(const ClusterTask& task)>;
DryRunScheduler make_dry_run_scheduler(Draft& draft);

// Whether a start-first update has to stop `old` first, because `next` would otherwise wait forever for the
// host ports or the devices that `old` holds. On the node with the local volumes of `next`, any reservation
// counts.
bool is_blocked_by(Draft& draft, const ClusterTask& next, const ClusterTask& old);

struct TaskMove {
  std::string task_id, node_id;
};
// Proposes moving one task from the service's most loaded node to a less loaded one. Returns nullopt if no
// move improves the balance.
std::optional<TaskMove> find_better_node(Draft& draft, const Service& service);

}  // namespace panal
