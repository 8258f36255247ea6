// What the leader does by itself because services' labels ask for it (policies.h), once the planner has found
// nothing to do. Each decider takes one step, and the planner carries it out like any other change. Pure.
#pragma once
#include "swarm/policy/autoscaler.h"
#include "swarm/policy/tag_follower.h"

namespace panal {

/// What one leader has found out, beside the tables.
struct PolicyState {
  Autoscaler autoscaler;
  TagFollower tag_follower;
};

void run_policies(Draft& draft, const AgentProgress& agents, PolicyState& state, MonoTime now);

}  // namespace panal
