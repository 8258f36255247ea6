// Caches how each service's tasks are spread over the nodes during one pass, and compares the nodes' loads.
#pragma once
#include "swarm/scheduler/task_counts.h"

namespace panal {

class ServiceLoads {
 public:
  explicit ServiceLoads(const Draft& draft) : draft_(draft) {}

  // Returns the service's task and failure counts by node, which are computed on first use.
  ServiceTaskCounts& task_counts_of(const std::string& service_id);
  // Returns the service's cached tree. It is rebuilt if it was made for other spread preferences than
  // `labels`.
  SpreadTree& spread_tree_of(const std::string& service_id, const std::vector<std::string>& labels);
  // Drops the cached task counts of the service, after one of its tasks has changed without add().
  void invalidate(const std::string& service_id);
  // Call this after a change of the result of task_counts_of().
  void invalidate_spread_tree(const std::string& service_id) { spread_trees_.erase(service_id); }
  // Counts a task that has been assigned, before the draft has it.
  void add(const ClusterTask& task);

  // Returns the task counts that rebalancing compares, the most significant first: the service's
  // tasks in each enclosing branch, its tasks on the node, and all tasks on the node except those of jobs.
  std::vector<size_t> load_vector(const Service& service, const std::string& node_id);
  // Whether moving one of the service's tasks between the two nodes is worthwhile. It compares their load
  // vectors level by level. A difference of at least two justifies the move. On the last level it must also
  // be a quarter of the node's tasks, because that count fluctuates. With a difference of one, the move would
  // only swap the counts, so the next level decides. Every accepted move reduces the sum of squares at its
  // level, so no move is ever undone.
  bool improves_balance(const Service& service, const std::string& from, const std::string& to);

 private:
  // Returns the task counts of the SpreadTree branches that contain the node, outermost first. Returns null
  // if the service has no spread preferences or the node is unknown.
  const std::vector<size_t*>* branches_of(const Service& service, const std::string& node_id);

  const Draft& draft_;
  std::map<std::string, ServiceTaskCounts> task_counts_;  // by service
  std::map<std::string, SpreadTree> spread_trees_;        // by service
};

}  // namespace panal
