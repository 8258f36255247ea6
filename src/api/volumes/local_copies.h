// The requests about `local` volumes that have one name on several nodes. Only the nodes know which of them
// exist, so a manager asks them.
#pragma once
#include "api/cluster/common.h"

namespace panal {

// Fails with a list of the copies if a node other than `node_id` may have data in a volume of this name.
Task<Result<>> check_is_only_copy(ApiDeps& deps, ManagerPtr manager, std::string name, std::string node_id);
// Drops the records of left data whose volumes the nodes no longer have. It sends nothing without such
// records.
Task<void> forget_removed_local_volumes(ApiDeps& deps, ManagerPtr manager);

}  // namespace panal
