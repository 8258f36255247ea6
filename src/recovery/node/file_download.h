// Restores one file or directory of an item on this node, while its containers run. restic writes to the data
// root, which they cannot reach, and the result is moved into place without following their links.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

Task<Result<NodeReply>> download_file(const BackupEngine& engine, const NodeRequest& request, Cancel cancel);

}  // namespace panal
