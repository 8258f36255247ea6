// What the leader has to do next: orchestrate, allocate, schedule, and what gone services left. A pass looks
// only at services that may need something: those that were written, whose tasks or networks were, whose
// moment has come, whose nodes changed in what decisions read, and those that lack what has become free. All
// are looked at after a change of the cluster's settings or when the clock was set back.
//
// A planner that has followed every write and one made anew give the same plans (properties_test.cc).
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

struct Plan {
  Command command;
  std::optional<WallTime> deadline;  // when time alone changes what there is to do
  size_t subject_count = 0;          // what the pass costs, whatever the machine: services and attachments
};

class Planner final : public StoreObserver {
 public:
  explicit Planner(const Store& store);
  ~Planner() override;
  Planner(const Planner&) = delete;
  Planner& operator=(const Planner&) = delete;

  /// The same store, which lives longer: from now on it is heard of every write.
  void watch(Store& store);
  Plan plan(WallTime now, Entropy& entropy, const AgentProgress& agents);
  /// What others decide on the tables, right after a plan that was empty.
  Plan plan_policies(WallTime now, Entropy& entropy, const std::function<void(Draft&)>& decide);

  void before_write(Kind kind, const std::string& id) override;
  void on_replaced() override { needs_rebuild_ = true; }

 private:
  void process_writes();
  void rebuild();
  void on_node_changed(const std::string& id);
  void on_service_changed(const Service& service);
  void on_network_changed(const ClusterNetwork& network);
  void enqueue_all();
  void enqueue_due(WallTime now, const AgentProgress& agents);
  void record_pass(const Draft& draft, const std::set<std::string>& reconciled);

  const Store& store_;
  Store* watched_store_ = nullptr;
  Inventory inventory_;  // but for what is in written_
  std::set<std::pair<Kind, std::string>> written_;
  std::map<std::string, Node> nodes_before_;
  bool needs_rebuild_ = true, needs_full_pass_ = true;
  WallTime last_pass_time_;
  WaitConditions wait_conditions_;
  std::set<std::string> queue_;              // to look at
  std::set<std::string> unallocated_nodes_;  // that may have no place in the mesh yet
  std::set<std::string> global_services_;    // services with a task on each node
};

/// One plan, looking at everything.
Plan reconcile(const Store& store, WallTime now, Entropy& entropy, const AgentProgress& agents);

}  // namespace panal
