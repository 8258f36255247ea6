// ServiceSlots groups the tasks of one service by slot for the duration of a pass. It is the only place where
// the orchestrator creates, stops and deletes a service's tasks.
//
// A slot is identified by a number, or by a node for global services. Each slot should have exactly one task
// that has the current spec version, is alive, and is on a node where it may stay. A task is withdrawn from
// the endpoint tables (`serving`) before its desired state changes. The desired state `remove` frees the slot
// along with the task, whereas `shutdown` makes room for the slot's next task.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

using TaskList = std::vector<const ClusterTask*>;

struct Slot {
  uint64_t number = 0;  // 0: identified by `node_id`
  std::string node_id;
  TaskList tasks;  // oldest first
};

// Completes `task` as a new task of the service's current spec, without a slot or a node.
ClusterTask make_task(ClusterTask task, const Service& service, std::string id, WallTime now);

class ServiceSlots {
 public:
  // The constructor already writes tasks to the draft: it orphans those of removed nodes, moves those that
  // satisfy a new spec to its version, and updates their usage reporting flags.
  ServiceSlots(Draft& draft, const AgentProgress& agents, const Service& service);

  Draft& draft;
  Service service;            // only the rollout changes it
  const UpdateConfig config;  // the update settings, or the rollback settings during a rollback
  std::map<std::string, Slot> all;
  std::vector<Slot*> desired;  // the slots that should have a task, in update order

  // Both create the slot if it does not exist.
  Slot& slot_by_number(uint64_t number);
  Slot& slot_by_node(const std::string& node_id);

  bool is_current(const ClusterTask& task) const { return task.spec_version == service.spec_version; }
  // Whether the task's node is down or was removed. A singleton is not lost during its node's restart grace
  // period. The cluster volumes of a task can override this and can_stay(); see swarm/volumes/task_rules.h.
  bool is_lost(const ClusterTask& task) const;
  bool is_finished(const ClusterTask& task) const { return is_terminal(task.status.state) || is_lost(task); }
  // Whether the task may stay on its node: the node is not drained, still satisfies the constraints, and has
  // not reconnected one of the task's devices.
  bool can_stay(const ClusterTask& task) const;
  // Whether the slot has a task that is not finished, including one that is stopping.
  bool has_live_task(const Slot& slot) const;
  // Like has_live_task(), for all slots of the service.
  bool has_any_live_task() const;
  // Returns the task that represents the slot at the current spec version: the newest one that should run, or
  // else the one that was written last. The task may have ended. Tasks that are marked for removal are
  // ignored. Returns null if there is no such task.
  const ClusterTask* current_task(const Slot& slot) const;

  // Completes `task` with a new ID and the service's current spec, and adds it to the slot and the draft. The
  // caller sets the restart and rollout fields.
  const ClusterTask* create_task(Slot& slot, ClusterTask task);
  void update_task(Slot& slot, ClusterTask task);
  void delete_task(Slot& slot, const ClusterTask& task);
  // Takes the next step in stopping a task. It first withdraws the task from the endpoint tables, and sets
  // the desired state once every node has acknowledged that.
  void stop_task(Slot& slot, const ClusterTask& task, TaskState desired_state = TaskState::kShutdown);
  // Returns a task that was being withdrawn to the endpoint tables.
  const ClusterTask* keep_serving(Slot& slot, const ClusterTask* task);
  // Whether the successor's node should get the image before the task stops: always for a singleton, and
  // otherwise if the image changes.
  bool needs_prefetch(const ClusterTask& task) const;
  // Returns whether the task's `next_node` is done with the image, and otherwise registers the wait. Fails if
  // neither another node nor a registry has supplied the image.
  Result<bool> poll_prefetch(const ClusterTask& task);
  // Whether a singleton task that must leave its node should keep serving, because its successor's node does
  // not have the image yet.
  // If so, this also registers the wait, or asks the scheduler to choose that node. Prefetching keeps the
  // downtime short.
  bool waits_for_prefetch(const ClusterTask& task);
  // Takes the next step in stopping the slot's tasks. The caller repeats the call in later passes until the
  // last task has the desired state `remove`, which frees the slot's number.
  void remove_slot(Slot& slot);

 private:
  void normalize_task(const ClusterTask& task);
  void sync_usage_reporting(const ClusterTask& task);

  const AgentProgress& agents_;
};

}  // namespace panal
