// Decides which of the services that an atomic deployment prunes cannot stay until it has succeeded.
#pragma once
#include "cli/compose/swarm/preview.h"

namespace panal::compose {

// Sets StackStep::goes_first. Fails if the swarm would reject a single write, or if such a service has data
// that a rollback could not bring back. `project` is as in DeployOptions.
Result<> mark_displaced_services(const Context& ctx, const std::string& stack, StackSteps& steps,
                                 Sender sender, const Json& project = nullptr);

}  // namespace panal::compose
