#include "recovery/restore/former_nodes.h"

#include <fmt/core.h>

#include "model/cluster_state.h"

namespace panal {

FormerNodes::FormerNodes(const Store& store, const RestoreState& restore, const NodeInventories* inventories)
    : store_(store), inventories_(inventories), is_rollback_(restore.is_rollback) {
  for (const FormerNode& former : restore.nodes) nodes_[former.node.id] = &former;
}

const Node* FormerNodes::successor(const std::string& id) const {
  return nodes_.contains(id) ? store_.node(nodes_.at(id)->successor_id) : nullptr;
}

bool FormerNodes::has_survived(const std::string& id) const {
  const Node* node = successor(id);
  return node && nodes_.at(id)->is_awaited && inventories_ && inventories_->contains(node->meta.id) &&
         inventories_->at(node->meta.id).machine == nodes_.at(id)->node.machine;
}

bool FormerNodes::has_newer_data(const BackupItem& item) const {
  return has_survived(item.node_id) && (item.is_uncovered || find_original(item.node_id, item));
}

bool FormerNodes::is_usable(const Node& node) const {
  return node.state == NodeState::kReady && (!inventories_ || inventories_->contains(node.meta.id));
}

std::string FormerNodes::explain_wait(const std::string& id) const {
  if (const Node* node = successor(id)) {
    if (node->state != NodeState::kReady) return "node " + display_name(*node) + " is not ready";
    if (is_usable(*node) && nodes_.at(id)->has_labels) return {};
    return fmt::format("{} is still taking the place of {}", display_name(*node), nodes_.at(id)->node.name);
  }
  if (!nodes_.contains(id) || !nodes_.at(id)->is_awaited) return {};
  return fmt::format(
      "{0} has not joined again yet; if it is lost, run \"panal backup restore --node {0} --to-node NODE\"",
      nodes_.at(id)->node.name);
}

const NodeInventory::Entry* FormerNodes::find_original(const std::string& id, const BackupItem& item) const {
  const Node* node = successor(id);
  if (!node || !inventories_ || !inventories_->contains(node->meta.id)) return nullptr;
  for (const NodeInventory::Entry& entry : inventories_->at(node->meta.id).entries) {
    if (entry.item.kind != item.kind || entry.item.name != item.name) continue;
    if (item.kind == BackupKind::kClusterVolume
            ? entry.is_unlisted
            : !entry.item.is_empty && (has_survived(id) || item.was_copied_from(entry.item.origin)))
      return &entry;
  }
  return nullptr;
}

void assign_item(RestoreItem& entry, const Node& node) {
  entry.step = RestoreStep::kPending;
  entry.message.clear();
  entry.node_id = node.meta.id;
  entry.node = display_name(node);
}

void defer_item(RestoreItem& entry, std::string reason) {
  entry.step = RestoreStep::kWaiting;
  entry.message = std::move(reason);
  entry.node_id.clear();
  entry.node.clear();
}

std::string explain_unplaced(const Service* service) {
  if (!service) return "no node can take it";
  return fmt::format("no node can run service {} yet, and \"panal doctor\" says why", service->spec.name);
}

}  // namespace panal
