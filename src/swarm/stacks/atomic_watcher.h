// Decides on the leader how each atomic deployment ends. It judges only the services that the deployment has
// changed, so a service that was broken before does not block a fix of another one.
#pragma once
#include "swarm/control/context.h"
#include "swarm/stacks/wait_deadlines.h"
#include "swarm/verdict/service_ports.h"

namespace panal {

// A client waits only for services that have not settled. Once all have, one that sends nothing for this long
// has gone, and has left a partial deployment.
constexpr Duration kAbandonedDeploymentTimeout = std::chrono::minutes(1);

class AtomicWatcher {
 public:
  // Returns the command that ends a deployment, or an empty one. The planner must have nothing left to do.
  Command next_command(const control::Context& context, const LeaderFacts& facts);

 private:
  Result<bool> has_stack_settled(const Store& store, const LeaderFacts& facts, const StackHistory& history,
                                 WallTime now);
  bool is_abandoned(const AtomicDeployment& atomic, WallTime now);

  WaitDeadlines deadlines_;
  std::map<std::string, WallTime> settled_since_;  // by the ID of a deployment that is still sending
};

}  // namespace panal
