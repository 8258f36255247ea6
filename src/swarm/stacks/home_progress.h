// Turns what a project's home reports into the progress that its deployment stores. This code does no I/O and
// keeps no state. It reads the evidence of the containers, and judge.h decides.
#pragma once
#include "swarm/stacks/home.h"
#include "swarm/stacks/judge.h"

namespace panal::stacks {

// A container may restart for this long while another one that it needs is starting.
constexpr Duration kHomeRestartGrace = std::chrono::minutes(1);

struct HomeObservation {
  HomeProgress progress;
  std::vector<std::string> left_down = {};  // the services that an undo has rightly not started
};
// Returns the deployment's progress after the response.
HomeObservation observe_home(const StackHistory& history, const StackDeployment& deployment,
                             const HomeResponse& response, WallTime now);
// As in the swarm, a job counts as running until its node is down, so that an undo does not interrupt it.
enum class HomeSilence { kTransient, kLasting };
// Returns the progress after a poll has failed.
HomeProgress observe_silent_home(const StackHistory& history, const StackDeployment& deployment,
                                 HomeSilence silence);

// `goal` is kStart or kFinish for a dependency.
Judgment to_judgment(const StackHistory& history, const std::string& service, const HomeVerdict& verdict,
                     Goal goal = Goal::kServe);

}  // namespace panal::stacks
