// The options with which `stack deploy` and `stack rollback` wait.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::cli {

void print_stack_warning(const std::string& text);
// Returns options with the values of --quiet and --timeout.
Result<compose::DeployOptions> stack_wait_options(const Args& args);

}  // namespace panal::cli
