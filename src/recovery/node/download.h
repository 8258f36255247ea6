// Restores one item on this node. It never deletes data: a volume's previous files are kept under another
// name, and a bind mount's directory must be empty. After a crash, it can be repeated.
#pragma once
#include "recovery/node/engine.h"

namespace panal {

// Returns the name under which the previous data is kept, which is empty if there was none.
Task<Result<std::string>> download_item(const BackupEngine& engine, BackupItem item, Repository& repository);

}  // namespace panal
