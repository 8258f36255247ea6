// The invariants of the engine simulator. Each function reports to Machine::violate(). Those about a single
// I/O call are checked where the call is simulated.
#pragma once
#include "sim/engine/workload.h"

namespace panal::engine_sim {

// At any time: the rows equal the records, except for pending writes, and no name has two holders.
void check_records(Machine& machine, const Daemon& daemon);
// At any time: "kill" events occur only between "start" and "die", and "die" only after the teardown.
void check_event_order(Machine& machine, Daemon& daemon);
// Once nothing is in progress: the machine holds exactly the resources of the running containers.
void check_resources(Machine& machine, const Daemon& daemon);
// Once the faults have stopped: the acknowledged commands have taken effect, and every container that should
// run does.
void check_promises(Machine& machine, const Daemon& daemon, const Workload& workload);
// After all containers are removed: no row, directory, anonymous volume or exit file is left.
void check_nothing_left(Machine& machine, const Daemon& daemon);

}  // namespace panal::engine_sim
