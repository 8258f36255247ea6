// Selects the tasks that the scheduler considers in a pass, and their order.
#pragma once
#include "swarm/plan/draft.h"

namespace panal {

// Returns the IDs of the pending tasks whose restart delay has passed. Tasks of an update step come first,
// because their slot had a node a moment ago and must not lose it to a task that has been waiting.
std::vector<std::string> schedulable_tasks(Draft& draft);

}  // namespace panal
