// The steps with which `stack rm` removes a project's containers from its home. This code does no I/O.
#pragma once
#include "swarm/control/context.h"
#include "swarm/stacks/home.h"

namespace panal::stacks {

// Ends the active deployment without an undo.
Result<Command> interrupt_home(const control::Context& context, const std::string& stack);
// `id` identifies this removal.
HomeRequest make_removal_request(const Store& store, const StackHistory& history, const Node& node,
                                 const std::string& id);
// Fails if a deployment has begun since `last_deployment`, because it may have created containers again.
Result<Command> forget_home(const control::Context& context, const std::string& stack,
                            const std::string& last_deployment);

}  // namespace panal::stacks
