// One run of the project simulator: a small swarm deploys a Compose project, and then runs one or two
// scenarios while its leader and the project's home fail.
//
// The leader and each node's HomeServer are the real ones. The containers, the client at home, the user's
// client and the HTTP handlers are simulated. A seed draws:
//
// - The project: a database, a migration, a command that nothing waits for, and servers, on one to four
//   nodes. All are at home, or some are swarm services, with dependencies in both directions. Compose may
//   have started it.
// - Releases: new images, and services that are added, removed or moved. A broken image crashes, cannot
//   start, fails its health check, or is missing.
// - Scenarios: an undo, also after a container was replaced by hand; a rollback; a queue; `stack cancel`;
//   --timeout; `stack rm` during a deployment; a database that refuses newer data; a home that does not
//   return, or is removed from the swarm.
// - Faults in any phase: the leader crashes or hangs. The home, which is the leader, a manager or a worker,
//   restarts its daemon, hangs, is cut off, or loses power.
#pragma once
#include "sim/scenario.h"

namespace panal::project_sim {

// Returns the violation, or an empty string. A failed run prints the end of its trace.
std::string run_seed(uint64_t seed, const sim::RunOptions& options);

}  // namespace panal::project_sim
