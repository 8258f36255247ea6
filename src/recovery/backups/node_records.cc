#include "recovery/backups/node_records.h"

#include <set>

namespace panal {

// The labels and containers of a removed node wait that long for a successor.
static constexpr Duration kRemovedNodeLifetime = std::chrono::days(180);

bool is_worker_node(const Store* store, const std::string& node_id) {
  return store && store->node(node_id) && store->node(node_id)->spec.role == NodeRole::kWorker;
}

// Returns the node that the former one's machine is now, or null. Clones have one machine ID.
static const NodeSurveyResult* find_machine(
    const Store* store, const std::multimap<std::string, const NodeSurveyResult*>& by_machine,
    const std::multimap<std::string, const NodeSurveyResult*>& by_name, const BackupNode& former) {
  if (!former.machine.empty() && by_machine.count(former.machine) == 1)
    return by_machine.find(former.machine)->second;
  for (auto [next, end] = by_name.equal_range(former.name); next != end; ++next) {
    const NodeSurveyResult* node = next->second;
    // Older backups lack the machines, and a worker could claim any name.
    if (former.machine.empty() ? !is_worker_node(store, node->node_id)
                               : node->inventory->machine == former.machine)
      return node;
  }
  return nullptr;
}

BackupManifest follow_rejoined_nodes(const Store* store, const std::vector<NodeSurveyResult>& nodes,
                                     BackupManifest previous) {
  std::multimap<std::string, const NodeSurveyResult*> by_machine, by_name;
  for (const NodeSurveyResult& node : nodes) {
    if (!node.inventory) continue;
    by_machine.emplace(node.inventory->machine, &node);
    by_name.emplace(node.node, &node);
  }
  const auto find_successor = [&](const BackupNode& former) {
    return store && store->node(former.id) ? nullptr : find_machine(store, by_machine, by_name, former);
  };
  std::map<std::string, std::string> machines;
  for (const BackupNode& node : previous.nodes) machines[node.id] = node.machine;
  for (BackupItem& item : previous.items)
    if (const NodeSurveyResult* node = find_successor({item.node_id, item.node, machines[item.node_id]}))
      item.node_id = node->node_id;
  std::erase_if(previous.nodes,
                [&](const BackupNode& node) { return !node.machine.empty() && find_successor(node); });
  // Releases before 0.15.0 do not mark them.
  for (BackupItem& item : previous.items)
    item.is_node_image |= item.kind == BackupKind::kImage && !previous.has_swarm && !store;
  return previous;
}

void add_node_records(const Store* store, const SurveysById& nodes, const BackupManifest& previous,
                      BackupManifest& manifest) {
  std::set<std::string> with_items;
  for (const BackupItem& item : manifest.items) with_items.insert(item.node_id);
  std::map<std::string, BackupNode> listed;
  for (BackupNode node : previous.nodes) {
    if (!nodes.contains(node.id) && node.removed_after == WallTime{}) node.removed_after = previous.time;
    const bool is_recent = previous.time - node.removed_after < kRemovedNodeLifetime;
    if (nodes.contains(node.id) ? !nodes.at(node.id)->inventory : with_items.contains(node.id) || is_recent)
      listed[node.id] = node;
  }
  for (const BackupItem& definition : previous.definitions)
    if (listed.contains(definition.node_id)) manifest.definitions.push_back(definition);

  for (const auto& [id, surveyed] : nodes) {
    BackupNode& node = listed[id];
    if (const auto& inventory = surveyed->inventory)
      node = {.machine = inventory->machine,
              .container_count = inventory->container_count,
              .containers = inventory->containers};
    node.id = id;
    node.name = surveyed->node;
    if (const Node* stored = store ? store->node(id) : nullptr) {
      node.labels = stored->spec.labels;
      node.is_worker = is_worker_node(store, id);
    }
  }
  for (auto& [id, node] : listed) {
    node.is_absent = !nodes.contains(id) || !nodes.at(id)->inventory;
    manifest.nodes.push_back(std::move(node));
  }
}

}  // namespace panal
