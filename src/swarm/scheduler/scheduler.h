// Which node runs a task: filters that can explain their refusal, then spread. Pure.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

/// May `node` run tasks of this spec, as far as its constraints say? Used for global services and to move
/// tasks that no longer fit.
bool satisfies_constraints(const TaskSpec& spec, const Node& node);
/// The same with the platforms of its image.
bool satisfies_placement(const TaskSpec& spec, const Node& node);
bool is_schedulable(const Node& node);
/// As a task's `next_node`: no node would take the next one.
inline constexpr const char* kNoNextNode = "none";

/// Gives every pending task of what the draft looks at a node, or the reason why there is none.
void schedule(Draft& draft);

/// True if the node of `old` would accept `next` as soon as `old` releases its host ports. A start-first
/// update then has to stop `old` first.
bool is_blocked_by_ports_of(Draft& draft, const ClusterTask& next, const ClusterTask& old);

struct TaskMove {
  std::string task_id, node_id;
};
/// The task of a service that stands in the greatest crowd, and the node where the service would be spread
/// more evenly with it; none where that would only be as uneven the other way round.
std::optional<TaskMove> find_better_node(Draft& draft, const Service& service);

}  // namespace panal
