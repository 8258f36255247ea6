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
  std::optional<WallTime> due;  // when time alone changes what there is to do
  size_t looked_at = 0;         // what the pass costs, whatever the machine: services and attachments
};

class Planner final : public StoreFollower {
 public:
  explicit Planner(const Store& store);
  ~Planner() override;
  Planner(const Planner&) = delete;
  Planner& operator=(const Planner&) = delete;

  /// The same store, which lives longer: from now on it is heard of every write.
  void follow(Store& store);
  Plan plan(WallTime now, Entropy& entropy, const Situation& situation);
  /// What others decide on the tables, right after a plan that was empty.
  Plan further(WallTime now, Entropy& entropy, const std::function<void(Draft&)>& decide);

  void before(Kind kind, const std::string& id) override;
  void exchanged() override { stale_ = true; }

 private:
  void catch_up();
  void begin_anew();
  void note_node(const std::string& id);
  void note_service(const Service& service);
  void note_network(const ClusterNetwork& network);
  void look_at_all();
  void look_at_due(WallTime now, const Situation& situation);
  void remember(const Draft& draft, const std::set<std::string>& tended);

  const Store& store_;
  Store* followed_ = nullptr;
  Inventory inventory_;  // but for what is in written_
  std::set<std::pair<Kind, std::string>> written_;
  std::map<std::string, Node> nodes_before_;
  bool stale_ = true, all_ = true;
  WallTime last_;
  Outlooks outlooks_;
  std::set<std::string> subjects_;  // to look at
  std::set<std::string> nodes_;     // that may have no place in the mesh yet
  std::set<std::string> global_;    // services with a task on each node
};

/// One plan, looking at everything.
Plan reconcile(const Store& store, WallTime now, Entropy& entropy, const Situation& situation);

}  // namespace panal
