// Deploys releases of a stack and rolls them back, while others write to it and the leader changes. A sound
// release must succeed, and a broken atomic one must leave the last working release, apart from the others'
// writes. result_checker.h and container_checker.h have the invariants.
//
// A seed draws two scenarios from these, and all its users have full access:
//
// - --atomic, --wait or --detach
// - a rollback, also after a scale or a rotated secret
// - `stack rm` and a deployment
// - a queue whose clients may withdraw or vanish
// - a service that is already down
// - an earlier version that refuses newer data
// - a job that exceeds --timeout or hangs
#pragma once
#include "sim/alerts/operator.h"

namespace panal::sim {

// Call it once all nodes are up, all clocks are right and the alerts have a channel. Returns the names of
// what has occurred.
std::vector<std::string> run_deployment_trial(Operator& user, Random random);

}  // namespace panal::sim
