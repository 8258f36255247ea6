#include "sim/policies/manager_count.h"

#include "swarm/policy/manager_count.h"

namespace panal::sim {

static Node with_candidate_label(Node node, bool is_candidate) {
  node.spec.labels[kManagerCandidateLabel] = is_candidate ? "yes" : "no";
  return node;
}

std::optional<Command> random_manager_policy_write(SimNode& manager_node, Random& random) {
  const Store& store = manager_node.manager()->store();
  // the manager has not caught up
  if (store.cluster.meta.version == 0 || store.nodes.empty()) return std::nullopt;
  Command command;
  if (random.chance(0.3)) {
    ClusterSettings next = store.cluster;
    const uint64_t desired = random.below(4);
    next.labels.erase(kManagersLabel);
    if (desired > 0) next.labels[kManagersLabel] = std::to_string(desired * 2 - 1);
    command.put(Kind::kCluster, std::move(next), store.cluster.meta.version);
    return command;
  }
  auto it = store.nodes.begin();
  std::advance(it, static_cast<long>(random.below(store.nodes.size())));
  command.put(Kind::kNode, with_candidate_label(it->second, random.chance(0.7)), it->second.meta.version);
  return command;
}

std::optional<Command> make_all_nodes_candidates(const Store& store) {
  if (store.cluster.meta.version == 0) return std::nullopt;
  Command command;
  ClusterSettings next = store.cluster;
  next.labels[kManagersLabel] = "3";
  command.put(Kind::kCluster, std::move(next), store.cluster.meta.version);
  for (const auto& [id, node] : store.nodes)
    command.put(Kind::kNode, with_candidate_label(node, true), node.meta.version);
  return command;
}

static uint64_t count_managers(const Store& store) {
  return static_cast<uint64_t>(std::ranges::count_if(
      store.nodes, [](const auto& node) { return node.second.spec.role == NodeRole::kManager; }));
}

std::string explain_missing_managers(const Store& store) {
  const uint64_t desired = desired_manager_count(store.cluster.labels).value_or(0),
                 actual = count_managers(store);
  if (actual >= desired) return {};
  for (const auto& [id, node] : store.nodes)
    if (node.spec.role == NodeRole::kWorker && node.state == NodeState::kReady &&
        is_manager_candidate(node.spec.labels).value_or(false))
      return "there are " + std::to_string(actual) + " managers of " + std::to_string(desired) + ", and " +
             node.description.hostname + " may be one";
  return {};
}

void ManagerCountChecker::before(const Store& store, const Command& command) const {
  if (!command.base_index) return;  // a user's request
  for (const auto& change : command.changes) {
    const auto* next = change.object ? std::get_if<Node>(&*change.object) : nullptr;
    const Node* old = next ? store.node(change.id) : nullptr;
    if (!old || old->spec.role == next->spec.role) continue;
    const std::string prefix = "the swarm makes " + old->description.hostname + " a ";
    world_.note(prefix + std::string(name_of(next->spec.role)));
    if (next->spec.role == NodeRole::kManager && !is_manager_candidate(old->spec.labels).value_or(false))
      world_.violate(prefix + "manager, which its labels do not allow");
    if (next->spec.role == NodeRole::kWorker && old->state != NodeState::kDown)
      world_.violate(prefix + "worker, and it is there");
  }
}

}  // namespace panal::sim
