// Implements `compose up --swarm`, which deploys the project as a stack.
#pragma once
#include "cli/compose/commands/command_context.h"
#include "cli/compose/operations/converger.h"

namespace panal::compose {

// `up_options` are the flags of `up`, parsed as for a single host.
Result<int> deploy_to_swarm(const CommandContext& ctx, Project project, const UpOptions& up_options);

}  // namespace panal::compose
