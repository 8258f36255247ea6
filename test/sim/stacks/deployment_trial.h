// Deploys releases of a stack and rolls them back, while others write to it and the leader changes. A sound
// release must succeed, and a broken atomic one must leave the last working release, apart from the others'
// writes. result_checker.h and container_checker.h have the invariants.
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

// Call it once all nodes are up, all clocks are right and the alerts have a channel. Returns the names of
// what has occurred.
std::vector<std::string> run_deployment_trial(Operator& user, Random random);

}  // namespace panal::sim
