// Checks an atomic deployment before its first write, and decides which of the services that it prunes cannot
// stay until it has succeeded.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::compose {

// Returns the value for DeployOptions::pruned_first. Fails if the swarm would reject a change, or if one of
// those services has data that a rollback could not bring back.
Result<std::set<std::string>> plan_atomic_deployment(const Context& ctx, const Project& project,
                                                     DeployOptions options);

}  // namespace panal::compose
