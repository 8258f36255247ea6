// Reads what the steps of a deployment depend on: the stack's objects, the files and the images' digests.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::compose {

// Builds and writes nothing. It passes the warnings to `options.warn`.
Result<ProjectSteps> read_stack_steps(const Context& ctx, const Project& project,
                                      const DeployOptions& options);

}  // namespace panal::compose
