// Chooses the leader's next write for one deployment. This code does no I/O and keeps no state.
#pragma once
#include "swarm/stacks/home.h"
#include "swarm/stacks/steps.h"
#include "swarm/verdict/service_ports.h"

namespace panal::stacks {

struct TurnInput {
  const Context& context;
  const LeaderFacts& facts;
  const StackHistory& history;
  const StackDeployment& deployment;  // It is open.
  const AuthorizeCommand& authorize;
  const PollHome& poll_home;
  WallTime term_start;
};

struct Turn {
  Command command;                     // empty while the deployment waits
  std::optional<WallTime> next_check;  // the end of a monitor period
};
Turn take_turn(const TurnInput& input);

}  // namespace panal::stacks
