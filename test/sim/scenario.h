// One run of the cluster simulator. The seed selects the cluster's shape, the faults and the users' requests.
// After the faults stop, the cluster must converge and then stop writing. Last, its alerts are judged.
//
// Three in ten swarms use WireGuard. faults.cc has the faults, workload.cc the users, and the *_checker.cc
// files the invariants. alerts/alert_trial.h and stacks/deployment_trial.h describe the end of a run.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace panal::sim {

class SimWorld;

struct RunOptions {
  bool verbose = false;
  bool print_stats = false;
  bool repeat = false;            // Runs the seed a second time, which must produce the same trace.
  bool only_deployments = false;  // The stack is deployed on a new swarm.
};

// Returns the violation, or an empty string. A failed run prints the end of its trace.
std::string run_seed(uint64_t seed, const RunOptions& options);
// Prints how often each routine step and lasting fault has occurred in the seeds that ran with `print_stats`.
void print_step_counts();
void count_steps(const std::vector<std::string>& steps);
// Sets the run in progress. `world` may be null.
void set_traced_world(const SimWorld* world);
// Prints the end of the trace of the run in progress, if there is one.
void print_current_trace();

}  // namespace panal::sim
