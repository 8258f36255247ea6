// Describes the home of a project, and checks that a request can change it.
#pragma once
#include "api/cluster/swarm_writer.h"

namespace panal::stacks {

// Returns {Name, Before, After} for each service whose containers at home differ. The last two have Image and
// ImageID, and one of them may be missing.
JsonArray describe_home_changes(const StackHistory& history, uint64_t from, uint64_t to);
// Fails unless the user is an admin, and the node is ready and runs a release that can be a home.
Result<> check_may_change_home(const SwarmWriter& writer, const ProjectHome& home);

}  // namespace panal::stacks
