// Reports the progress of a deployment that the leader carries out. The client may go at any time.
#pragma once
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/turn.h"

namespace panal::compose {

// Sends the steps, and follows them until all are applied, or until the result if the options wait for it.
// The leader also judges the services in `made.kept`. The turn must have a place in the queue.
Result<Outcome> deploy_through_leader(const client::Client& client, const std::string& stack, Turn& turn,
                                      const ProjectSteps& made, const DeployOptions& options);
// Follows a rollback of `service_count` services in the same way.
Result<Outcome> follow_rollback(const client::Client& client, const std::string& stack, const std::string& id,
                                size_t service_count, const DeployOptions& options);

}  // namespace panal::compose
