// How cluster volumes constrain tasks: a task runs only on the primary of its volumes, stays there while they
// are copied ahead, and stops before they are handed over. The scheduler and the orchestrator apply these
// rules.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

struct VolumePlacement {
  std::string node_id;      // where the volumes are, or will be after their move; empty if unknown
  std::string wait_reason;  // empty if a task may start there now
  // The volumes with their current epochs. The scheduler stores them in the task, where is_fenced() reads
  // them.
  std::vector<TaskVolume> volumes;
};
// Returns nullopt if the spec mounts no cluster volume.
std::optional<VolumePlacement> find_volume_placement(const Draft& draft, const TaskSpec& spec);

enum class VolumeDemand {
  kNone,  // The usual rules decide whether the task may stay on its node.
  kStay,  // The task keeps running even on a drained node, because its volumes cannot follow it yet.
  kStop,
};
// Returns whether the task's cluster volumes require it to keep running or to stop.
VolumeDemand volume_demand(const Draft& draft, const ClusterTask& task);

// Whether one of the task's volumes has a new primary. The task then counts as lost, whatever its node's
// state.
bool is_fenced(const Draft& draft, const ClusterTask& task);
// Whether the task should run and has a volume whose lease is enforced. Such a task is not replaced while its
// node is down: the expired lease pauses it, and it resumes unless a failover fences it.
bool is_guarded_by_lease(const Draft& draft, const ClusterTask& task);

// Describes a move or a problem of a placed task's volumes. It is empty if there is none.
std::string volume_task_note(const Store& store, const ClusterTask& task);

}  // namespace panal
