// Previews a deployment, whose steps the daemon tries on a copy of the swarm's state.
#pragma once
#include "cli/compose/swarm/options.h"
#include "cli/compose/swarm/plan.h"

namespace panal::compose {

// Who carries out the steps. The client does for Docker and for a very large stack.
enum class Sender { kLeader, kClient };

// The plan begins with an entry for each step. A daemon that cannot try them causes a warning. The plan then
// lacks the restarts, the rejections and the new content of secrets.
Result<Plan> preview_steps(const client::Client& client, const std::string& stack, const StackSteps& steps,
                           const DeployOptions& options, Sender sender);
Result<> check_nothing_is_rejected(const Plan& plan);

}  // namespace panal::compose
