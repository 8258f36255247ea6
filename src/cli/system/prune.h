// Removing what nobody uses, of each noun and of all.
#pragma once
#include "cli/command/session.h"

namespace panal::cli {

Flags prune_flags();
Result<int> prune_containers(Session& s);
Result<int> prune_images(Session& s);
Result<int> prune_networks(Session& s);
Result<int> prune_volumes(Session& s);
Result<int> prune_all(Session& s);
Result<int> prune_builds(Session& s);

}  // namespace panal::cli
