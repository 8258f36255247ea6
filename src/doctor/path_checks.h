// The checks of `panal doctor` that use the nodes' own path reports. They cover what the survey does not
// probe: the WireGuard transport, most pairs of a large swarm, and a worker's view. This code does no I/O.
#pragma once
#include "doctor/swarm_checks.h"
#include "model/swarm_paths.h"

namespace panal {

// Adds a problem for each node that gets no packets from some others, and the hints about public addresses
// and NAT. `surveys` is by node ID, and empty on a worker; swarm_checks.h describes the survey. A pair that
// the survey has probed is skipped, because the survey's result is newer. So is a pair with a node that the
// survey could not reach.
void check_paths(const SwarmPaths& paths, const std::map<std::string, NodeSurvey>& surveys,
                 DoctorReport& report);

}  // namespace panal
