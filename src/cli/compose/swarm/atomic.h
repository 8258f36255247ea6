// The client's part of an atomic deployment. The leader decides how it ends, so the client may go at any
// time.
#pragma once
#include "cli/compose/swarm/atomic_failures.h"
#include "cli/compose/swarm/options.h"

namespace panal::compose {

struct AtomicSteps {
  std::function<Result<>()> send;
  std::map<std::string, std::string> pruned_last = {};  // the IDs of services by name
};

// Announces the deployment `id`, sends its requests, and waits for the outcome as the options say.
// A rollback is an error with the reason kUpdateRolledBack. `steps.send` must poll `failures` whenever it
// waits.
Result<> deploy_atomically(const client::Client& client, const std::string& stack, const std::string& id,
                           const DeployOptions& options, const AtomicSteps& steps, AtomicFailures& failures);

}  // namespace panal::compose
