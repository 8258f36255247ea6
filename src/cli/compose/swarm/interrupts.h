// Lets SIGINT and SIGTERM end a command that deploys a stack, once it has left the stack's queue.
#pragma once
#include "cli/compose/swarm/options.h"

namespace panal::compose {

// Runs `work` with options whose `is_cancelled` reports the signals. Until its first call, they keep their
// default actions, so that they end a build at once. An interrupted command terminates with its signal.
Result<int> run_interruptibly(const std::string& stack, DeployOptions options,
                              const std::function<Result<int>(const DeployOptions&)>& work);

}  // namespace panal::compose
