// Enforces the MountConfinement of a task, which needs what only its node knows.
#pragma once
#include "engine/volumes/volumes.h"
#include "model/cluster.h"

namespace panal {

// Fails for a volume that belongs to another stack or leads to the host. A confined bind mount becomes a
// subpath of its granted directory, which the engine resolves without leaving that directory.
Task<Result<>> confine_mounts(Volumes& volumes, const TaskSpec& spec, std::vector<Mount>& mounts);

}  // namespace panal
