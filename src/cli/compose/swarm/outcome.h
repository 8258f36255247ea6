// Waits for deployments and reports how they have ended. The leader decides that, so the client may go at any
// time.
#pragma once
#include "cli/compose/swarm/options.h"
#include "client/stacks.h"

namespace panal::compose {

constexpr const char* kAtomicWaitNotice =
    "Waiting for the services. If one fails, the swarm rolls the stack back.";

// Waits while another deployment of the stack is in progress. Returns the ID of the last one, which may be
// empty, or nullopt if the swarm takes only single writes.
Result<std::optional<std::string>> wait_for_turn(const client::Client& client, const std::string& stack,
                                                 const MessageSink& report);

// Receives each state of a deployment, and returns whether to wait for the next.
using DeploymentObserver = std::function<Result<bool>(const client::DeploymentInfo&)>;
// Returns the last state.
Result<client::DeploymentInfo> follow_deployment(const client::StackApi& api, const std::string& id,
                                                 const DeploymentObserver& observe);

// Returns the failed task's last lines, ready for a terminal.
std::vector<std::string> format_failure_output(const DeploymentFailure& failure);
// For an atomic deployment that has ended. A rollback is an error with the reason kUpdateRolledBack.
// `failures` describes the failed tasks that the client has seen.
Result<> report_atomic_outcome(const client::Client& client, const std::string& stack,
                               const StackDeployment& outcome, const std::vector<std::string>& failures,
                               const DeployOptions& options);

}  // namespace panal::compose
