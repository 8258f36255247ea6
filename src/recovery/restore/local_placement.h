// Places the items that belong to one node: `local` volumes, bind mounts, and the images of containers. It
// does no I/O.
#pragma once
#include "recovery/restore/former_nodes.h"

namespace panal {

// Returns the holds that steer the items' tasks.
RestoreHolds place_local_items(const Store& store, const FormerNodes& former, const std::string& own_id,
                               const std::vector<RestoreItem*>& entries);

}  // namespace panal
