// How a deployment or a rollback gets the turn of its stack.
#pragma once
#include "api/cluster/swarm_writer.h"
#include "swarm/stacks/deployment.h"

namespace panal::stacks {

// The longest time for which a response waits for a change of a queue or a deployment.
constexpr Duration kMaxResponseDelay = std::chrono::milliseconds(250);

Result<> check_stack_name(const std::string& stack);
Result<> check_deployment_timeout(uint64_t seconds);
// Returns null if the stack's history does not have it.
const StackDeployment* find_stored_deployment(const Store& store, const std::string& stack,
                                              const std::string& id);

// Returns the ID and the predecessor of the deployment, or fails with kConflict unless it can start now.
// `ticket` is the user's place in the queue, or empty. `after` is the last deployment when the caller began
// to read the stack.
Task<Result<DeploymentStart>> check_turn(const SwarmWriter& writer, std::string stack, std::string ticket,
                                         std::optional<std::string> after = std::nullopt);
// The writer's later commands belong to the deployment. With kConflict, nothing has changed.
Task<Result<>> claim_turn(SwarmWriter& writer, std::string stack, DeploymentStart start);
// Fails a deployment that cannot be handed over to the leader.
Task<void> abandon_turn(SwarmWriter& writer, std::string stack, DeploymentStart start, std::string reason);

}  // namespace panal::stacks
