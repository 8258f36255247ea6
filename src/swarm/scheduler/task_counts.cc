#include "swarm/scheduler/task_counts.h"

#include "swarm/scheduler/constraint.h"

namespace panal {

static constexpr Duration kNodeFailureWindow = 5min;

ServiceTaskCounts::ServiceTaskCounts(const Draft& draft, const std::string& service_id) {
  for (const auto& id : draft.tasks_of(service_id)) {
    const ClusterTask* task = draft.task(id);
    if (!task || task->node_id.empty()) continue;
    const bool has_failed =
        task->status.state == TaskState::kFailed || task->status.state == TaskState::kRejected;
    if (has_failed && !has_elapsed(draft.now, task->status.time, kNodeFailureWindow))
      ++failures_[task->node_id];
    // A task that has ended no longer occupies its node. One that is stopping still holds its slot there,
    // unless it is marked for removal.
    if (!is_placed(*task)) continue;
    if (task->desired_state != TaskState::kRemove) slots_[task->node_id].insert(task->slot);
    if (should_run(*task)) ++tasks_[task->node_id];
  }
  std::erase_if(failures_, [](const auto& entry) { return entry.second < kFailuresToAvoidNode; });
}

void ServiceTaskCounts::add(const std::string& node_id, uint64_t slot) {
  slots_[node_id].insert(slot);
  ++tasks_[node_id];
}

void ServiceTaskCounts::remove(const std::string& node_id, uint64_t slot) {
  slots_[node_id].erase(slot);
  if (const auto found = tasks_.find(node_id); found != tasks_.end() && --found->second == 0)
    tasks_.erase(found);
}

size_t ServiceTaskCounts::tasks_on(const std::string& node_id) const {
  const auto found = tasks_.find(node_id);
  return found == tasks_.end() ? 0 : found->second;
}

size_t ServiceTaskCounts::failures_on(const std::string& node_id) const {
  const auto found = failures_.find(node_id);
  return found == failures_.end() ? 0 : found->second;
}

bool ServiceTaskCounts::has_history_on(const std::string& node_id) const {
  return tasks_.contains(node_id) || failures_.contains(node_id);
}

void ServiceTaskCounts::for_each_node_with_history(
    const std::function<void(const std::string&)>& visit) const {
  for (const auto& [node_id, count] : tasks_) visit(node_id);
  for (const auto& [node_id, count] : failures_)
    if (!tasks_.contains(node_id)) visit(node_id);
}

size_t ServiceTaskCounts::other_slots_on(const std::string& node_id, uint64_t slot) const {
  const auto found = slots_.find(node_id);
  return found == slots_.end() ? 0 : found->second.size() - found->second.count(slot);
}

SpreadTree::SpreadTree(const Store& store, const std::vector<std::string>& labels,
                       const ServiceTaskCounts& task_counts)
    : labels_(labels) {
  for (const auto& [id, node] : store.nodes) {
    Leaf leaf{&node, {}};
    // A branch is identified by the node's values of all labels up to its level. Nodes with the same values
    // share that branch's counter.
    std::string path;
    for (const auto& key : labels) {
      path += node_attribute(key, node) + "\n";
      size_t& tasks = tasks_[path];
      tasks += task_counts.tasks_on(id);
      leaf.branches.push_back(&tasks);
    }
    leaves_.emplace(id, std::move(leaf));
  }
}

void SpreadTree::add(const std::string& node_id) {
  for (size_t* tasks : leaves_.at(node_id).branches) ++*tasks;
}

}  // namespace panal
