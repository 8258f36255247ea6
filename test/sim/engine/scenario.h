// The engine simulator runs the real container, network, volume and image code on a simulated host:
//
//     sim --engine --seed N [--seeds COUNT] [--verbose]
//
// Each seed sends random commands while calls fail, processes exit, the disk fills, the daemon crashes and
// the power fails. Every tenth seed also checks determinism, runs the cases of fixed_cases.h, and repeats a
// short workload once for each of its I/O calls, with a daemon crash at that call. Every run ends with the
// checks of checker.h.
//
// Besides those, it checks the following:
//
// - Every process has a recorded run. No container runs twice at once, and no task runs again.
// - `kill` and `exec` are not refused in the middle of a transition.
// - Acknowledged commands survive a daemon crash, and synced ones a power loss. A daemon restart ends no
//   container.
//
// It omits log files, attached streams, user namespaces, overlays, calls that hang and failed teardowns.
#pragma once
#include <cstdint>
#include <string>

namespace panal::engine_sim {

// Returns the first violation after printing its trace, or an empty string.
std::string run_seed(uint64_t seed, bool verbose);

}  // namespace panal::engine_sim
