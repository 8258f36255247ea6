// Undoes an atomic deployment that has failed.
#pragma once
#include "swarm/control/context.h"

namespace panal {

// Fails if the command's author may not make its changes.
using AuthorizeCommand = std::function<Result<>(Command&)>;

// Returns a job of the active deployment that a rollback could interrupt, or null.
const Service* find_running_job(const Store& store, const StackHistory& history, WallTime now);

// Returns the next write, or an empty command while the undo has to wait.
Command undo_deployment(const control::Context& context, const StackHistory& history,
                        const AuthorizeCommand& authorize);

}  // namespace panal
