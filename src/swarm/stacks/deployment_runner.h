// Carries out deployments on the leader:
//
//   write the services in order -> await the evidence -> result -> prune, or undo
//
// All that it knows about a deployment is in the store, so a new leader continues where the last one stopped.
#pragma once
#include "swarm/stacks/home.h"
#include "swarm/stacks/steps.h"
#include "swarm/verdict/service_ports.h"

namespace panal::stacks {

class DeploymentRunner {
 public:
  DeploymentRunner(AuthorizeCommand authorize, WallTime term_start, PollHome poll_home = nullptr)
      : authorize_(std::move(authorize)), poll_home_(std::move(poll_home)), term_start_(term_start) {}

  // Returns the next write, or an empty command. The planner must have nothing left to do.
  Command next_command(const Context& context, const LeaderFacts& facts);
  // After an empty command: when to call next_command() again, even without a change.
  std::optional<WallTime> next_check() const { return next_check_; }

 private:
  Command observe_stacks(const Context& context, const LeaderFacts& facts, bool is_periodic);
  void check_at(WallTime time) { next_check_ = std::min(next_check_.value_or(time), time); }

  const AuthorizeCommand authorize_;
  const PollHome poll_home_;
  WallTime term_start_;
  WallTime last_periodic_check_, last_full_observation_;
  std::optional<WallTime> next_check_;
};

}  // namespace panal::stacks
