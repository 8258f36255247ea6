// Decides from a service's verdict and tasks whether it has reached what a deployment waits for.
#pragma once
#include "swarm/verdict/service_ports.h"

namespace panal {

// A job must complete whatever the goal is, unless it has a schedule.
enum class ProgressGoal {
  kRunning,  // A task with a health check runs only once it is healthy.
  kServing,  // The tasks have also outlasted the monitor period, and no port is likely to stay closed.
  kCompleted,
};

struct ServiceProgress {
  enum class State {
    kReached,
    kPending,
    kStuck,  // It may recover, but nothing ends this state if it does not.
    kFailed,
  };
  State state = State::kPending;
  DeploymentFailure failure = {};  // for the last two states
};

// Only the failures of tasks that have started after `since` count. The planner must have nothing left to do.
ServiceProgress judge_progress(const Store& store, const LeaderFacts& facts, const Service& service,
                               ProgressGoal goal, WallTime since, WallTime now);

// Names the service in `reason`, and adds the last task that has ended by itself.
DeploymentFailure describe_service_failure(const Store& store, const Service& service,
                                           const std::string& reason, WallTime since);

}  // namespace panal
