// Removes the services, secrets, configs and networks that have a stack's label.
#pragma once
#include "cli/compose/operations/stack_deploy.h"
#include "client/client.h"

namespace panal::cli {

// Returns false if the stack has no resources. If one cannot be removed, the function warns, continues with
// the others, and fails at the end.
Result<bool> remove_stack(Client& engine, const std::string& stack, const compose::MessageSink& report,
                          const compose::MessageSink& warn);

}  // namespace panal::cli
