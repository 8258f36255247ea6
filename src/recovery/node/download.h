// Restores items on this node. It never deletes data: the previous files are kept under another name, and
// without NodeRequest::replaces_data, a bind mount's directory must be empty. After a crash, it can be
// repeated.
#pragma once
#include "recovery/node/engine.h"
#include "recovery/node/messages.h"

namespace panal {

Task<Result<>> create_volume_with_options(const BackupEngine& engine, BackupItem item);
Task<Result<>> check_copy_exists(Repository& repository, std::string snapshot);
Task<Result<NodeReply>> download_items(const BackupEngine& engine, const NodeRequest& request, Cancel cancel);

}  // namespace panal
