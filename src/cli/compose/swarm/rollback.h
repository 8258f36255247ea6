// Rolls a stack back, for `stack rollback` and the web UI.
#pragma once
#include "cli/compose/swarm/options.h"
#include "client/stacks.h"

namespace panal::compose {

using RollbackSink = std::function<void(const client::StackApi::Rollback&)>;

// An empty `revision` selects the previous release. `on_accepted` receives the changes before the wait.
// Returns the exit code, as deploy_stack() does.
Result<int> roll_back_stack(const client::Client& client, const std::string& stack,
                            const std::string& revision, const DeployOptions& options,
                            const RollbackSink& on_accepted);

}  // namespace panal::compose
