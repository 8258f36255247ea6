// The requests about cluster volumes that were removed, but whose nodes still keep their copies.
#pragma once
#include "api/api.h"

namespace panal {

// Whether a removed volume has or had this name. It is false unless this node is a manager.
bool names_removed_volume(const ApiDeps& deps, const std::string& name);
// Makes the nodes delete their copies now. Fails if another volume has the name, which the user might mean.
Task<Result<>> purge_removed_volume(ApiDeps& deps, std::string name);

}  // namespace panal
