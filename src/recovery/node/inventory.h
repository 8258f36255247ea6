// Finds what this node has to back up, and what it leaves out.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

// The leader waits 30 seconds for an inventory, which has to list the other items, too.
inline constexpr Duration kInventoryShareTimeout = 20s;

// The errors of the items whose share has not responded, by name. Their entries do not describe their data.
using UnreadItems = std::map<std::string, Error>;
Task<Result<NodeInventory>> take_inventory(const BackupEngine& engine, const NodeRequest& request,
                                           UnreadItems& unread);

struct FoundData {
  PathFacts path;
  DataOrigin origin;
  std::vector<ParentDirectory> parents;  // of a host path
};
// Looks at what a `local` volume or a bind mount has now. Fails with kNotFound if it does not exist.
Task<Result<FoundData>> find_data(const BackupEngine& engine, BackupItem item,
                                  Duration timeout = kShareTimeout);

}  // namespace panal
