// Deploys earlier specs, for a rollback or an undo. The services that are due at the same time change in one
// command, so they can trade a port or a route.
#pragma once
#include "swarm/stacks/restore.h"
#include "swarm/stacks/steps.h"

namespace panal::stacks {

// When the services that the target lacks are removed. One whose place another needs always goes first.
enum class Removals { kFirst, kLast };

// Fails if the swarm would reject the target. Each step waits for the dependencies that are changing, and
// the plan judges the services that it changes.
Result<DeploymentPlan> plan_going_back(const Context& context, const StackHistory& history,
                                       const RestoreTarget& target, Removals removals);

// Returns the command that removes these services and restores the options of their volumes.
Result<Command> remove_for_earlier_revision(const Context& context, const StackHistory& history,
                                            uint64_t revision, const std::vector<std::string>& ids);

struct EarlierSpecs {
  Command command;
  size_t step_count = 0;
};
// Writes the next `count` pending steps of the deployment, or all of them if those alone would be rejected.
Result<EarlierSpecs> write_earlier_specs(const Context& context, const StackHistory& history,
                                         const StackDeployment& deployment, size_t count);

// Returns the spec that the deployment has taken from a service with a writable mount, unless that had
// failed. The service returns to it if the earlier version fails, which may be unable to read the data.
const RecordedSpec* find_newer_version(const StackHistory& history, const StackDeployment& deployment,
                                       const std::string& name);
Result<Command> return_to_newer_versions(const Context& context, const StackHistory& history,
                                         const StackDeployment& deployment,
                                         const std::vector<std::string>& names);
bool has_writable_mount(const ServiceSpec& spec);

}  // namespace panal::stacks
