// Looks up what has become of the nodes of a backup. It must not outlive its arguments.
#pragma once
#include "recovery/restore/succession.h"

namespace panal {

class FormerNodes {
 public:
  FormerNodes(const Store& store, const RestoreState& restore, const NodeInventories* inventories);

  // These take the ID of a former node. The pointers may be null.
  const Node* successor(const std::string& id) const;
  bool was_worker(const std::string& id) const {
    return !nodes_.contains(id) || nodes_.at(id)->node.is_worker;
  }
  // Whether data that the node still has wins over the backup.
  bool keeps_data(const std::string& id) const {
    return !is_rollback_ || (nodes_.contains(id) && nodes_.at(id)->is_awaited);
  }
  // Whether the item's awaited machine is back with its data, which the user has preferred to the copy.
  bool has_newer_data(const BackupItem& item) const;
  // Returns why the node's data must wait for it, or an empty string.
  std::string explain_wait(const std::string& id) const;
  // Returns the successor's entry for the data that the item was copied from.
  const NodeInventory::Entry* find_original(const std::string& id, const BackupItem& item) const;

  // Whether a node of the new swarm can take data: it is ready, and it is known what it has.
  bool is_usable(const Node& node) const;

 private:
  // Whether the awaited machine itself is back. All that it has under an item's name then counts as original.
  bool has_survived(const std::string& id) const;

  const Store& store_;
  const NodeInventories* const inventories_;
  const bool is_rollback_;
  std::map<std::string, const FormerNode*> nodes_;
};

void assign_item(RestoreItem& entry, const Node& node);
void defer_item(RestoreItem& entry, std::string reason);
std::string explain_unplaced(const Service* service);

}  // namespace panal
