#include "sim/policies/manager_count.h"

#include "swarm/policy/manager_count.h"

namespace panal::sim {

static Node labelled(Node n, bool may_manage) {
  n.spec.labels[kMayManageLabel] = may_manage ? "yes" : "no";
  return n;
}

std::optional<Command> ask_for_managers(SimNode& at, Random& random) {
  const Store& store = at.manager()->store();
  if (store.cluster.meta.version == 0 || store.nodes.empty()) return std::nullopt;  // it has not caught up
  Command c;
  if (random.chance(0.3)) {
    ClusterSettings next = store.cluster;
    const uint64_t wished = random.below(4);
    next.labels.erase(kManagersLabel);
    if (wished > 0) next.labels[kManagersLabel] = std::to_string(wished * 2 - 1);
    c.put(Kind::kCluster, std::move(next), store.cluster.meta.version);
    return c;
  }
  auto it = store.nodes.begin();
  std::advance(it, static_cast<long>(random.below(store.nodes.size())));
  c.put(Kind::kNode, labelled(it->second, random.chance(0.7)), it->second.meta.version);
  return c;
}

std::optional<Command> let_all_manage(const Store& store) {
  if (store.cluster.meta.version == 0) return std::nullopt;
  Command c;
  ClusterSettings next = store.cluster;
  next.labels[kManagersLabel] = "3";
  c.put(Kind::kCluster, std::move(next), store.cluster.meta.version);
  for (const auto& [id, n] : store.nodes) c.put(Kind::kNode, labelled(n, true), n.meta.version);
  return c;
}

static uint64_t count_managers(const Store& store) {
  return static_cast<uint64_t>(std::ranges::count_if(
      store.nodes, [](const auto& n) { return n.second.spec.role == NodeRole::kManager; }));
}

std::string managers_lack(const Store& store) {
  const uint64_t wished = wished_managers(store.cluster.labels).value_or(0), there = count_managers(store);
  if (there >= wished) return {};
  for (const auto& [id, n] : store.nodes)
    if (n.spec.role == NodeRole::kWorker && n.state == NodeState::kReady &&
        allows_promotion(n.spec.labels).value_or(false))
      return "there are " + std::to_string(there) + " managers of " + std::to_string(wished) + ", and " +
             n.description.hostname + " may be one";
  return {};
}

void ManagerChecker::before(const Store& store, const Command& command) const {
  if (!command.base_index) return;  // a user's wish
  for (const auto& c : command.changes) {
    const auto* next = c.object ? std::get_if<Node>(&*c.object) : nullptr;
    const Node* old = next ? store.node(c.id) : nullptr;
    if (!old || old->spec.role == next->spec.role) continue;
    const std::string who = "the swarm makes " + old->description.hostname + " a ";
    world_.note(who + std::string(name_of(next->spec.role)));
    if (next->spec.role == NodeRole::kManager && !allows_promotion(old->spec.labels).value_or(false))
      world_.violate(who + "manager, which its labels do not allow");
    if (next->spec.role == NodeRole::kWorker && old->state != NodeState::kDown)
      world_.violate(who + "worker, and it is there");
  }
}

}  // namespace panal::sim
