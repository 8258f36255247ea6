// Decides which copies a command means, and on which node of a running swarm they belong. It does no I/O.
#pragma once
#include "model/backup_selection.h"
#include "store/store.h"

namespace panal {

// `name` is that of an item, or its ID. `node` may be empty.
std::vector<BackupItem> find_named_items(const BackupManifest& manifest, const std::string& name,
                                         const std::string& node);
// Fails unless the selection means one volume or bind mount that has a copy.
Result<BackupItem> find_item(const BackupManifest& manifest, const BackupSelection& selection);
// Returns the best record at each of a node's places, in the order of overlaps.h.
std::vector<BackupItem> find_items_of_node(const BackupManifest& manifest, const std::string& node_id);
// Returns the item and the others of its tasks and containers, in the same order.
std::vector<BackupItem> find_item_group(const BackupManifest& manifest, const BackupItem& item,
                                        const Store* store);

// Returns the ID of the node on which the item's owner looks for it, or an empty string if none is known.
std::string find_home_node(const Store& store, const BackupItem& item);
// Fails if the data of that name on another node belongs to other services or containers.
Result<> check_no_other_owner(const Store& store, const BackupManifest& manifest, const BackupItem& item,
                              const std::string& node_id);
// Fails if a task that has started without the item is on that node, or is its service's only one.
Result<> check_owners_stopped(const Store& store, const BackupItem& item, const std::string& node_id);
// Each node has data of its own for such a service.
bool is_of_global_service(const Store& store, const BackupItem& item);
std::string explain_lost_primary(const std::string& volume);

}  // namespace panal
