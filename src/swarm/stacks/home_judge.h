// Turns what a project's home reports into the progress that its deployment stores. This code does no I/O and
// keeps no state. docs/reference/projects.md has the same rules as a table.
#pragma once
#include "swarm/stacks/home.h"
#include "swarm/stacks/judge.h"

namespace panal::stacks {

// A container may restart for this long while another one that it needs is starting.
constexpr Duration kHomeRestartGrace = std::chrono::minutes(1);

// Returns the deployment's progress after the response, which is an error if the home has given none.
HomeProgress observe_home(const StackHistory& history, const StackDeployment& deployment,
                          const Result<HomeResponse>& response, WallTime now);
// Ends the open run, and fails all services.
HomeProgress give_up_on_home(const StackDeployment& deployment, const std::string& reason, WallTime now);

// `goal` is kStart or kFinish for a dependency.
Judgment to_judgment(const std::string& scoped_name, const HomeVerdict& verdict, Goal goal = Goal::kServe);

}  // namespace panal::stacks
