// Carries out deployments on the leader: it writes their services in order, waits for the verdict, and then
// prunes or undoes. Its memory holds only the times at which waits began, so a new leader continues from the
// store.
#pragma once
#include "swarm/stacks/service_progress.h"
#include "swarm/stacks/undo.h"
#include "swarm/stacks/wait_deadlines.h"

namespace panal {

// A sender that has nothing to wait for, and is silent for this long, has gone.
constexpr Duration kAbandonedDeploymentTimeout = std::chrono::minutes(1);

class DeploymentRunner {
 public:
  explicit DeploymentRunner(AuthorizeCommand authorize) : authorize_(std::move(authorize)) {}

  // Returns the next write, or an empty command. The planner must have nothing left to do.
  Command next_command(const control::Context& context, const LeaderFacts& facts);

 private:
  class Turn;
  struct Waits {
    std::string deployment_id;
    WaitDeadlines deadlines = {};
    // When the wait for the current step began, and when the changed services had all settled.
    std::optional<WallTime> step_since = {}, settled_since = {};
    uint64_t step = 0;
    WallTime last_slow_start = {};
  };
  Command observe_stacks(const control::Context& context, const LeaderFacts& facts);

  const AuthorizeCommand authorize_;
  std::map<std::string, Waits> waits_;  // by stack
  WallTime last_observation_, last_full_observation_;
};

}  // namespace panal
