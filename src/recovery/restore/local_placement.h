// Places the items that belong to one node: `local` volumes, bind mounts, and the images of containers. It
// does no I/O.
//
// Items that a task or a directory ties together go to one node. The first row that applies decides:
//
// | The items                                                         | Go to                             |
// |-------------------------------------------------------------------|-----------------------------------|
// | Belong to a service, and one of them is on a node already         | That node                         |
// | Are from a node that is awaited, or whose successor is not ready  | No node yet                       |
// | Are still on their node, are not covered, or are a worker's claim | Only the successor                |
// | Have containers or no service, and the successor satisfies these  | The successor                     |
// | Are any others                                                    | Where the scheduler puts the task |
//
// No node gets two copies with one name, and a slot that has started is never held again.
#pragma once
#include "recovery/restore/former_nodes.h"

namespace panal {

// Returns the holds that steer the items' tasks.
RestoreHolds place_local_items(const Store& store, const FormerNodes& former, const std::string& own_id,
                               const std::vector<RestoreItem*>& entries);

}  // namespace panal
