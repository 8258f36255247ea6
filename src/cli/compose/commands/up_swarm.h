#pragma once
#include "cli/compose/operations/converger.h"
#include "cli/compose/operations/stack_deploy.h"

namespace panal::compose {

/// `up`: the flags as they are read for one machine, too.
Result<int> up_on_swarm(Call& call, Project project, const UpWish& up);

}  // namespace panal::compose
