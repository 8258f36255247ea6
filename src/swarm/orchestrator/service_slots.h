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

using Tasks = std::vector<const ClusterTask*>;

struct Slot {
  uint64_t number = 0;  // 0: its node names it
  std::string node_id;
  Tasks tasks;  // oldest first
};

class ServiceSlots {
 public:
  ServiceSlots(Draft& draft, const Situation& situation, const Service& service);

  Draft& draft;
  Service service;  // changed by the rollout only
  const UpdateConfig config;
  std::map<std::string, Slot> all;
  std::vector<Slot*> wanted;  // in the order of their turns

  Slot& numbered(uint64_t number);
  Slot& on_node(const std::string& node_id);

  bool current(const ClusterTask& t) const { return t.spec_version == service.spec_version; }
  /// Its node is down or gone.
  bool lost(const ClusterTask& t) const;
  bool over(const ClusterTask& t) const { return terminal(t.status.state) || lost(t); }
  /// Its node may go on running it.
  bool fits(const ClusterTask& t) const;
  bool single() const;  // one_copy() of update.h
  /// Something in the slot is alive, also what is on its way out.
  bool alive(const Slot& slot) const;
  /// Another task of the service is alive, also one on its way out.
  bool any_alive() const;
  /// What a slot of the current version is judged by: its newest wanted task, or else the last that ended.
  const ClusterTask* newest(const Slot& slot) const;

  const ClusterTask* make(Slot& slot, ClusterTask task);
  void put(Slot& slot, ClusterTask task);
  void erase(Slot& slot, const ClusterTask& task);
  /// Out of the tables first, told to stop once every node knows.
  void stop(Slot& slot, const ClusterTask& task, TaskState desired = TaskState::kShutdown);
  /// It was on its way out, and is wanted again.
  const ClusterTask* keep(Slot& slot, const ClusterTask* task);
  /// A single replica that is to stop serves on until the next one's node has its image: so the gap between
  /// them is short.
  bool waits_for_next(const ClusterTask& task);
  /// The slot is not wanted any more.
  void give_up(Slot& slot);

 private:
  void take_over(const ClusterTask& task);
  void measure(const ClusterTask& task);

  const Situation& situation_;
};

/// Wanted to run, as far as its leader is concerned.
inline bool is_wanted(const ClusterTask& t) { return t.desired <= TaskState::kRunning; }
/// Nobody stopped it.
bool ended_itself(const ClusterTask& t);
/// A node has worked on it.
bool has_begun(const ClusterTask& t);

}  // namespace panal
