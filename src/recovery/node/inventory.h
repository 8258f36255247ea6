// Finds what this node has to back up, and what it leaves out.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

Task<Result<NodeInventory>> take_inventory(const BackupEngine& engine, const NodeRequest& request);

struct FoundData {
  PathFacts path;
  DataOrigin origin;
};
// Looks at what a `local` volume or a bind mount has now. Fails with kNotFound if it does not exist.
Task<Result<FoundData>> find_data(const BackupEngine& engine, BackupItem item);

}  // namespace panal
