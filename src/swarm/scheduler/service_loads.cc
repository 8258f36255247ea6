#include "swarm/scheduler/service_loads.h"

#include <algorithm>

namespace panal {

ServiceTaskCounts& ServiceLoads::task_counts_of(const std::string& service_id) {
  return task_counts_.try_emplace(service_id, draft_, service_id).first->second;
}

SpreadTree& ServiceLoads::spread_tree_of(const std::string& service_id,
                                         const std::vector<std::string>& labels) {
  auto it = spread_trees_.find(service_id);
  if (it != spread_trees_.end() && it->second.labels() != labels) it = spread_trees_.erase(it);
  // After the erase, `it` points to the next service's tree, if there is one.
  if (it == spread_trees_.end() || it->first != service_id)
    it = spread_trees_.try_emplace(service_id, draft_.base, labels, task_counts_of(service_id)).first;
  return it->second;
}

void ServiceLoads::invalidate(const std::string& service_id) {
  task_counts_.erase(service_id);
  spread_trees_.erase(service_id);
}

void ServiceLoads::add(const ClusterTask& task) {
  task_counts_of(task.service_id).add(task.node_id, task.slot);
  if (const auto tree = spread_trees_.find(task.service_id); tree != spread_trees_.end())
    tree->second.add(task.node_id);
}

std::vector<size_t> ServiceLoads::load_vector(const Service& service, const std::string& node_id) {
  std::vector<size_t> load;
  if (const auto* branches = branches_of(service, node_id))
    for (const size_t* tasks : *branches) load.push_back(*tasks);
  load.push_back(task_counts_of(service.meta.id).tasks_on(node_id));
  load.push_back(draft_.inventory.service_task_count_on(node_id));
  return load;
}

bool ServiceLoads::improves_balance(const Service& service, const std::string& from, const std::string& to) {
  const auto source_load = load_vector(service, from), target_load = load_vector(service, to);
  const auto* source_branches = branches_of(service, from);
  const auto* target_branches = branches_of(service, to);
  for (size_t i = 0; i < source_load.size(); ++i) {
    const bool same_branch = source_branches && target_branches && i < source_branches->size() &&
                             (*source_branches)[i] == (*target_branches)[i];
    if (same_branch) continue;
    const size_t threshold = i + 1 == source_load.size() ? std::max<size_t>(source_load[i] / 4, 2) : 2;
    if (source_load[i] >= target_load[i] + threshold) return true;
    if (source_load[i] != target_load[i] + 1) return false;
  }
  return false;
}

const std::vector<size_t*>* ServiceLoads::branches_of(const Service& service, const std::string& node_id) {
  if (service.spec.task.placement.spread.empty()) return nullptr;
  const auto& leaves = spread_tree_of(service.meta.id, service.spec.task.placement.spread).leaves();
  const auto leaf = leaves.find(node_id);
  return leaf == leaves.end() ? nullptr : &leaf->second.branches;
}

}  // namespace panal
