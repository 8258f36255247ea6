// One run of the upgrade simulator: a project with data gets new images, of which many fail.
//
// The preparation, the orders, and the list, removal and expiry of data are the real code of src/project. The
// disk, the engine, the sender and the leader are those of lifetimes/. A seed draws:
//
// - The layout: an application with its own data or a database server, which it names by `depends_on` or in
//   its environment; a second application; a worker; a migration job; a proxy; a client outside the project.
//   Data is in volumes, directories and single files, on two disks and a share, nested, large, or labeled.
// - Images that migrate the data, and then work, crash, hang, or serve for some seconds.
// - Commands: upgrades and retries; rollbacks with and without data, and going forward again; the removal of
//   data or of the project; a stop; a prune. Another project may write to a mount, and days pass.
// - Faults at any step: a kill, a power cut with a reboot, a full disk, and a stall that outlasts a pause.
//
// It omits swarm services, replicas, health checks, reflinks and backups. The invariants are in
// data_checker.h and person.h.
#pragma once
#include <cstdint>
#include <string>

namespace panal::upgrade_sim {

// Returns the first violation, or an empty string. A failed run prints its trace.
std::string run_seed(uint64_t seed, bool verbose);

}  // namespace panal::upgrade_sim
