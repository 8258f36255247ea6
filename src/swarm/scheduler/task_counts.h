// Counts where a service's tasks are, which is what the scheduler ranks nodes by. The counts are computed
// once per service and pass, and are then updated with each assignment.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// A node is avoided after this many failures, either of one slot in a row or of a service within minutes.
inline constexpr uint64_t kFailuresToAvoidNode = 5;

// The tasks and the recent failures of one service, by node.
class ServiceTaskCounts {
 public:
  ServiceTaskCounts(const Draft& draft, const std::string& service_id);
  void add(const std::string& node_id, uint64_t slot);
  void remove(const std::string& node_id, uint64_t slot);

  // Counts only the tasks that should run.
  size_t tasks_on(const std::string& node_id) const;
  // Returns how many of the service's tasks have recently failed on the node, or 0 if only a few have.
  // Repeated failures count against a node, so that a broken node does not win by being empty.
  size_t failures_on(const std::string& node_id) const;
  // Whether tasks_on() or failures_on() is above zero. The scheduler tries the other nodes first.
  bool has_history_on(const std::string& node_id) const;
  // Visits the nodes for which has_history_on() is true.
  void for_each_node_with_history(const std::function<void(const std::string& node_id)>& visit) const;
  // Counts the slots other than `slot` that have a task on the node, including tasks that are stopping,
  // unless they are marked for removal. A slot's next task may start next to its predecessor without
  // exceeding the replica limit.
  size_t other_slots_on(const std::string& node_id, uint64_t slot) const;

 private:
  std::map<std::string, size_t> tasks_;
  std::map<std::string, size_t> failures_;
  std::map<std::string, std::set<uint64_t>> slots_;
};

// Counts a service's tasks in each branch of the tree that its spread preferences define. The scheduler
// prefers the emptiest branch, comparing outer levels before inner ones.
class SpreadTree {
 public:
  struct Leaf {
    const Node* node = nullptr;
    std::vector<size_t*> branches;  // the task count of each enclosing branch, outermost first
  };

  SpreadTree(const Store& store, const std::vector<std::string>& labels,
             const ServiceTaskCounts& task_counts);
  SpreadTree(const SpreadTree&) = delete;  // The leaves point into this object.
  SpreadTree& operator=(const SpreadTree&) = delete;

  const std::vector<std::string>& labels() const { return labels_; }
  const std::map<std::string, Leaf>& leaves() const { return leaves_; }
  void add(const std::string& node_id);

 private:
  const std::vector<std::string> labels_;
  std::map<std::string, size_t> tasks_;  // by the label values that lead to a branch
  std::map<std::string, Leaf> leaves_;   // by node ID
};

}  // namespace panal
