// Takes a stack away: what has its label.
#pragma once
#include "cli/compose/operations/stack_deploy.h"
#include "client/client.h"

namespace panal::cli {

/// False: there was nothing. What cannot be removed is told, and the rest goes all the same.
Result<bool> remove_stack(Client& engine, const std::string& stack, const compose::MessageSink& report,
                          const compose::MessageSink& warn);

}  // namespace panal::cli
