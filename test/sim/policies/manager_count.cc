#include "sim/policies/manager_count.h"

#include "sim/control.h"
#include "swarm/control/nodes.h"
#include "swarm/control/swarm_settings.h"
#include "swarm/policy/manager_count.h"

namespace panal::sim {

static Node with_candidate_label(Node node, bool is_candidate) {
  node.spec.labels[kManagerCandidateLabel] = is_candidate ? "yes" : "no";
  return node;
}

std::optional<Command> random_manager_policy_write(SimNode& manager_node, Random& random) {
  const control::Context context = control_context(manager_node);
  const Store& store = context.store;
  const bool has_caught_up = store.cluster.meta.version != 0 && !store.nodes.empty();
  if (!has_caught_up) return std::nullopt;
  if (random.chance(0.3)) {
    control::SwarmUpdate update = control::unchanged_swarm(store);
    const uint64_t choice = random.below(4);
    update.settings.labels.erase(kManagersLabel);
    if (choice > 0) update.settings.labels[kManagersLabel] = std::to_string(choice * 2 - 1);
    return if_valid(control::update_swarm(context, std::move(update)));
  }
  const Node& node = pick_object(store.nodes, random);
  const NodeSpec spec = with_candidate_label(node, random.chance(0.7)).spec;
  return if_valid(control::update_node(context, node.meta.id, node.meta.version, spec));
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
        parse_manager_candidate(node.spec.labels).value_or(false))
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
    if (next->spec.role == NodeRole::kManager && !parse_manager_candidate(old->spec.labels).value_or(false))
      world_.violate(prefix + "manager, which its labels do not allow");
    if (next->spec.role == NodeRole::kWorker && old->state != NodeState::kDown)
      world_.violate(prefix + "worker, and it is there");
  }
}

}  // namespace panal::sim
