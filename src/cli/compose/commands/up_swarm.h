#pragma once
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/stack_deploy.h"

namespace panal::compose {

/// `up`: the flags as they are read for one machine, too.
Result<int> deploy_to_swarm(CommandContext& ctx, Project project, const UpOptions& up_options);

}  // namespace panal::compose
