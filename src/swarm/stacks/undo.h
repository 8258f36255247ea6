// Begins the undo of an atomic deployment that has failed.
#pragma once
#include "swarm/stacks/steps.h"

namespace panal::stacks {

// Returns a job of the active deployment that its undo could interrupt, or null.
const Service* find_running_job(const Store& store, const StackHistory& history, WallTime now);
// The same with the one-time commands at home. Returns an empty string if there is none.
std::string name_running_job(const Store& store, const StackHistory& history, WallTime now);

// Returns the write that stores the undo's plan, or an earlier one, or an empty command while it has to wait.
Command begin_undo(const Context& context, const StackHistory& history, const AuthorizeCommand& authorize);
// Returns the write that replaces the undo's plan if that would overwrite another request's later change, or
// else an empty command.
Command revise_undo(const Context& context, const StackHistory& history, const AuthorizeCommand& authorize);
// Ends the active deployment, because the swarm has rejected its undo.
Command fail_undo(const Context& context, const StackHistory& history, const std::string& reason);
// Returns how long the undo waits, so that it does not remove the output of what has failed too early.
Duration time_to_read_failure(const StackHistory& history, const DeploymentFailure& failure);

}  // namespace panal::stacks
