// Restores items on this node. It never deletes data: a volume's previous files are kept under another
// name, and a bind mount's directory must be empty. After a crash, it can be repeated.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

Task<Result<NodeReply>> download_items(const BackupEngine& engine, const NodeRequest& request, Cancel cancel);

}  // namespace panal
