// Deploys releases of a stack while others write to it and the leader changes. Every atomic deployment must
// end. A sound release must succeed with running containers, and a broken one must leave the last working
// release, apart from the others' writes. The trial keeps that release by itself, and does not read it from
// the stack's history.
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

// Call it once all nodes are up and all clocks are right. Returns the names of what has occurred.
std::vector<std::string> run_deployment_trial(Operator& user, Random random);

}  // namespace panal::sim
