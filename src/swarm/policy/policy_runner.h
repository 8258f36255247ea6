// Runs the controllers that labels enable (see swarm/spec/policies.h). The leader calls it when the planner
// has nothing to do. Each controller takes one step, and the planner then carries that out like any other
// change.
#pragma once
#include "swarm/policy/autoscaler.h"
#include "swarm/policy/tag_follower.h"

namespace panal {

// The state that the controllers keep in the leader's memory.
struct PolicyState {
  Autoscaler autoscaler;
  TagFollower tag_follower;
};

void run_policies(Draft& draft, const AgentProgress& agents, PolicyState& state, MonoTime now);

}  // namespace panal
