// Implements the `prune` commands, which remove unused objects of one type or of all types.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Flags prune_flags();
Result<int> prune_containers(Session& session);
Result<int> prune_images(Session& session);
Result<int> prune_networks(Session& session);
Result<int> prune_volumes(Session& session);
Result<int> prune_system(Session& session);
Result<int> prune_build_cache(Session& session);

}  // namespace panal::cli
