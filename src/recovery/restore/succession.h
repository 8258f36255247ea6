// Lets a node take the place of one in a backup. It does no I/O.
#pragma once
#include "recovery/node/messages.h"
#include "swarm/control/context.h"

namespace panal {

// What the nodes had when the restore first saw them, by node ID.
using NodeInventories = std::map<std::string, NodeInventory>;

// Returns the only node with this name or ID.
Result<FormerNode*> find_former_node(std::vector<FormerNode>& nodes, const std::string& name);
// The machine that starts the restore succeeds the node with its name, or else the only manager.
void choose_first_successor(RestoreState& restore, const BackupNode& own);
// A node that joins succeeds only itself, because labels can give it access to secrets.
void recognize_survivors(const Store& store, const NodeInventories& inventories, RestoreState& restore);

// Fails if the two have different values for a label.
Result<> check_can_succeed(const BackupNode& former, const Node& successor);
// Returns the services that the former node could run, but no current one.
std::vector<const Service*> services_bound_to(const Store& store, const BackupNode& former);
// Gives the successor the labels, and replaces the former name and ID in the services' constraints. Services
// that would still wait for the former node's data continue on the successor. It adds a note for each change.
Result<Command> hand_over_placement(const control::Context& context, const BackupNode& former,
                                    const std::string& successor_id, std::vector<std::string>& notes);
// The scheduler does not tie one of several replicas to its data. This moves the items' slots as a rebalance
// does, and adds a note for each.
Command move_slots_to(const control::Context& context, const std::vector<BackupItem>& items,
                      const std::string& node_id, std::vector<std::string>& notes);
// Makes the scheduler look for the owners' data on that node, also for a service that has no task now.
Command record_restored_volume(const Store& store, const BackupItem& item, const std::string& node_id,
                               WallTime now);

}  // namespace panal
