// One run of the lifetime simulator: months in the life of a Compose project on one server.
//
// The preparation and the orders are the real code of src/project. The disk, the engine, the senders and the
// leader are simulated; `sim --projects` covers the real leader. Between commands, days pass and the
// containers write rows. A seed draws:
//
// - The project: a server that is pulled or built, a database, and a worker that may share its network. Data
//   is in volumes, in the directory, below `~` or on a second disk. Files are mounted read-only, writable or
//   through a link. Compose may have started it, also inside another tool's volume.
// - Commands: deployments at home, from a laptop with and without Git, from a followed repository and from
//   the browser, with --pull, --env or --directory; rollbacks; a removal; the restore of a backup. The person
//   agrees, declines, or passes only --yes.
// - By hand: edits; `compose up`, `pull`, `stop`, `down` and `down -v`; a network; another project in the
//   database's namespace; a copied, renamed or deleted directory; a prune.
// - Faults: broken and missing images; a database that converts or moves its data; a reboot; a second disk
//   that is absent or full; containers that are replaced during a build; an order that is killed and
//   repeated.
//
// It omits swarm services, replicas, jobs, hooks, inline configs and a move to another node. The invariants
// are in plan_checker.h, loss_checker.h and history_checker.h.
#pragma once
#include <cstdint>
#include <string>

namespace panal::lifetime_sim {

struct World;

// Returns the first violation, or an empty string. A failed run prints its trace.
std::string run_seed(uint64_t seed, bool verbose);
// Prints the trace if that is due, counts the situations, and returns the violation.
std::string end_run(const World& world, bool verbose);
// Prints how many seeds have drawn each situation, ending and kind of consequence.
void print_situation_counts();

}  // namespace panal::lifetime_sim
