// One run of the project simulator: a small swarm deploys a Compose project, and then runs one or two
// scenarios while its leader and the project's home fail.
#pragma once
#include "sim/scenario.h"

namespace panal::project_sim {

// Returns the violation, or an empty string. A failed run prints the end of its trace.
std::string run_seed(uint64_t seed, const sim::RunOptions& options);

}  // namespace panal::project_sim
