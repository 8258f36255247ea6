// Takes a stack away: what has its label.
#pragma once
#include "cli/compose/operations/stack_deploy.h"
#include "client/client.h"

namespace panal::cli {

/// False: there was nothing. What cannot be removed is told, and the rest goes all the same.
Result<bool> remove_stack(Engine& engine, const std::string& stack, const compose::Tell& tell,
                          const compose::Tell& warn);

}  // namespace panal::cli
