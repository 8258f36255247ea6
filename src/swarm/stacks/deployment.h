// The commands with which a manager starts a deployment and hands it over to the leader: begin_deployment(),
// then the networks, secrets and configs, which may exceed one Raft entry, and then hand_over_deployment().
// If the manager fails in between, the leader undoes its part.
#pragma once
#include "swarm/control/secrets.h"

namespace panal::stacks {

using control::Context;

const StackDeployment* find_active_deployment(const Store& store, const std::string& stack);
// Fails with kConflict if a deployment of the stack is in progress, or if another one than `ticket` is the
// first in its queue.
Result<> check_stack_is_idle(const Store& store, const std::string& stack, const std::string& ticket = "");
// Fails unless the deployment is in the state kSending.
Result<> check_is_sending(const Store& store, const std::string& stack, const std::string& id);

struct DeploymentStart {
  std::string id;  // that of its place in the queue, if it has one
  DeploymentMode mode = DeploymentMode::kPlain;
  std::string predecessor = {};
  std::optional<uint64_t> restored_revision = {};  // set for a rollback, whose mode is kPlain
  std::optional<ProjectStart> project = {};
};
// The command has no effect unless `predecessor` is still the last deployment, and check_stack_is_idle()
// passes. check_is_sending() shows the result.
Command begin_deployment(const Context& context, const std::string& stack, const DeploymentStart& start);
Command move_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentState state);
// Stops a plain deployment, and lets the leader undo an atomic one.
Command fail_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentFailure failure);

// Returns the deployment that a user can cancel: the active one, or else the last one while a client awaits
// its result. Returns null if there is none.
const StackDeployment* find_cancellable_deployment(const Store& store, const std::string& stack);
enum class RunningJobs { kSpare, kStop };
// Fails with kConflict if the undo could interrupt a job that is to be spared. An undo that has written all
// services is no longer verified.
Result<Command> cancel_deployment(const Context& context, const std::string& stack,
                                  const StackDeployment& deployment, std::string reason, RunningJobs jobs);
// Fails with kNotFound unless the deployment has a result. An empty `id` selects the last failure that is
// still a problem, or else the last deployment.
Result<Command> acknowledge_deployment(const Context& context, const std::string& stack,
                                       const std::string& id, Acknowledgment acknowledgment);

// Creates or updates a secret or config. New content makes one of the stack's own a versioned one. The
// command is empty if nothing changes.
Result<Command> deploy_secret(const Context& context, const std::string& stack, Kind kind,
                              control::SecretSpec spec);
// Removes the updates of these services from the command, so that each changes once, with its own step.
void hold_back_services(Command& command, const std::set<std::string>& names);

// The plan's specs refer to networks, secrets and configs by name, except in a rollback. The services of its
// steps are added to those that it judges.
Result<Command> hand_over_deployment(const Context& context, const std::string& stack, const std::string& id,
                                     DeploymentPlan plan);

}  // namespace panal::stacks
