// Keeps a private swarm private when its backup is restored.
#pragma once
#include <algorithm>

#include "model/private_swarm.h"
#include "node/options.h"
#include "store/store.h"

namespace panal {

// Chooses the private address if the backup has no other one, and the user has given none.
inline void keep_swarm_private(const Store& backup, InitOptions& options) {
  const auto is_private = [](const auto& entry) { return is_private_swarm_address(entry.second.address); };
  if (options.advertise.empty() && options.listen == kDefaultListenAddress && !backup.nodes.empty() &&
      std::ranges::all_of(backup.nodes, is_private))
    options.advertise = kPrivateSwarmAddress;
}

}  // namespace panal
