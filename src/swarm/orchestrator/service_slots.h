// The slots of one service as a pass finds and changes them. Only here are its tasks made, told to stop and
// kept.
//
// A slot is a number, or a node for global services. It wants one good task: of the current version, alive,
// on a node that may run it. A task leaves the endpoint tables (`serving`) before it is told to stop. One
// whose desired state is `remove` gave its slot up with it; told to `shutdown`, it makes room for the next
// one.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

using TaskList = std::vector<const ClusterTask*>;

struct Slot {
  uint64_t number = 0;  // 0: its node names it
  std::string node_id;
  TaskList tasks;  // oldest first
};

class ServiceSlots {
 public:
  ServiceSlots(Draft& draft, const AgentProgress& agents, const Service& service);

  Draft& draft;
  Service service;  // changed by the rollout only
  const UpdateConfig config;
  std::map<std::string, Slot> all;
  std::vector<Slot*> desired;  // in the order of their turns

  Slot& slot_by_number(uint64_t number);
  Slot& slot_by_node(const std::string& node_id);

  bool is_current(const ClusterTask& task) const { return task.spec_version == service.spec_version; }
  /// Its node is down or gone.
  bool is_lost(const ClusterTask& task) const;
  bool is_finished(const ClusterTask& task) const { return is_terminal(task.status.state) || is_lost(task); }
  /// Its node may go on running it.
  bool can_stay(const ClusterTask& task) const;
  bool is_singleton_service() const;  // is_singleton() of update.h
  /// Something in the slot is alive, also what is on its way out.
  bool has_live_task(const Slot& slot) const;
  /// Another task of the service is alive, also one on its way out.
  bool has_any_live_task() const;
  /// What a slot of the current version is judged by: its newest wanted task, or else the last that ended.
  const ClusterTask* current_task(const Slot& slot) const;

  const ClusterTask* create_task(Slot& slot, ClusterTask task);
  void update_task(Slot& slot, ClusterTask task);
  void delete_task(Slot& slot, const ClusterTask& task);
  /// Out of the tables first, told to stop once every node knows.
  void stop_task(Slot& slot, const ClusterTask& task, TaskState desired_state = TaskState::kShutdown);
  /// It was on its way out, and is wanted again.
  const ClusterTask* keep_serving(Slot& slot, const ClusterTask* task);
  /// A single replica that is to stop serves on until the next one's node has its image: so the gap between
  /// them is short.
  bool waits_for_prefetch(const ClusterTask& task);
  /// The slot is not wanted any more.
  void remove_slot(Slot& slot);

 private:
  void normalize_task(const ClusterTask& task);
  void sync_usage_reporting(const ClusterTask& task);

  const AgentProgress& agents_;
};

/// Wanted to run, as far as its leader is concerned.
inline bool should_run(const ClusterTask& task) { return task.desired_state <= TaskState::kRunning; }
/// Nobody stopped it.
bool has_self_terminated(const ClusterTask& task);
/// A node has worked on it.
bool was_dispatched(const ClusterTask& task);

}  // namespace panal
