// Decides where each item of a whole restore goes, and which tasks wait meanwhile. It does no I/O.
//
// The scheduler places tasks as usual, and their data follows them. A task is steered only if its data is on
// a certain node already, or if a node has other data under the same name.
#pragma once
#include "recovery/restore/succession.h"

namespace panal {

// Returns the holds that do not depend on the new swarm's nodes.
RestoreHolds find_restore_holds(const RestoreState& restore);

struct RestorePlacement {
  RestoreHolds holds;
  std::map<std::string, std::string> adoptions;  // the nodes that have kept a cluster volume, by its name
};
// Sets the step of each item that has neither ended nor started. A pending item with a node can start there.
// `restore` has the running items, too. `store` is null outside a swarm. Without `inventories`, all nodes
// count as empty.
RestorePlacement place_items(const Store* store, const std::string& own_id, const std::string& own_name,
                             RestoreState& restore, const NodeInventories* inventories = nullptr);
// Removes the held tasks that are on a node which will not get their data. The orchestrator replaces them.
Command remove_misplaced_tasks(const Store& store, WallTime now);

}  // namespace panal
