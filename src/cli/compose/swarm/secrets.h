// Creates and updates the secrets and configs of a stack.
#pragma once
#include "cli/compose/swarm/options.h"
#include "compose/stack/stack.h"

namespace panal::compose {

// Returns their IDs. A failure is only a warning if no service mounts the secret or config.
Result<StackIds> ensure_secrets_and_configs(const Context& ctx, const Project& project,
                                            const DeployOptions& options);

}  // namespace panal::compose
