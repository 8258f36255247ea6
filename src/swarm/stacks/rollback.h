// Returns the services of a stack to an earlier revision, in one command. It restores the options of their
// cluster volumes, but creates and removes no volume.
#pragma once
#include "swarm/control/context.h"

namespace panal::control {

// Fails with kNotFound if the stack has no revision.
Result<StackHistory> find_stack_history(const Store& store, const std::string& stack);
// Fails with kNotFound unless the history has the revision.
Result<const Revision*> find_revision(const StackHistory& history, uint64_t number);

// Validates every service before it returns. The revision 0 removes all of them. The command has no changes
// if the stack already equals the revision.
Result<Command> roll_back_stack(const Context& context, const std::string& stack, uint64_t revision);

}  // namespace panal::control
