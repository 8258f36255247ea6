// Creates the networks and volumes of a project on a single daemon. An existing resource is replaced only if
// its config hash shows that its definition has changed.
#pragma once
#include <set>

#include "cli/compose/operations/context.h"
#include "compose/project.h"

namespace panal::compose {

// Creates or replaces the network, or only checks that an external one exists. Returns the services whose
// containers a replacement has disconnected. The caller must recreate them, since their addresses or aliases
// may have changed.
Result<std::set<std::string>> ensure_network(const Context& ctx, const Project& project,
                                             const YamlEntry& network, const client::StopOptions& stop);

// What happens to a volume whose definition has changed.
enum class OutdatedVolume {
  kKeep,      // with a warning
  kRecreate,  // deletes its data and removes the project's containers that mount it
};
Result<> ensure_volume(const Context& ctx, const Project& project, const YamlEntry& volume,
                       OutdatedVolume outdated, const client::StopOptions& stop);

}  // namespace panal::compose
