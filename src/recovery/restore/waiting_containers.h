// Finds the containers of a former node that can return while some of its items cannot. It does no I/O.
#pragma once
#include "base/result.h"
#include "model/backups.h"

namespace panal {

// Takes BackupNode::containers. Removes the containers that need one of the items, directly or through a path
// above or below it, and those that depend on such a container.
Result<std::string> without_waiting_containers(const std::string& records,
                                               const std::vector<BackupItem>& awaited);

}  // namespace panal
