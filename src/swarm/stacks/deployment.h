// The commands with which a manager starts a deployment and hands it over to the leader: begin_deployment(),
// then the networks, secrets and configs, which may exceed one Raft entry, and then hand_over_deployment().
// If the manager fails in between, the leader undoes its part.
#pragma once
#include "swarm/control/secrets.h"

namespace panal::control {

// Fails with kUnsupported while a manager could not carry out a deployment.
Result<> check_deployments_supported(const Store& store);
const StackDeployment* find_active_deployment(const Store& store, const std::string& stack);
// Fails with kConflict if a deployment of the stack is in progress.
Result<> check_stack_is_idle(const Store& store, const std::string& stack);
// Fails unless the deployment is in the state kSending.
Result<> check_is_sending(const Store& store, const std::string& stack, const std::string& id);

// The command has no effect unless `predecessor` is still the last deployment, and has ended.
// check_is_sending() shows the result.
Command begin_deployment(const Context& context, const std::string& stack, const std::string& id,
                         DeploymentMode mode, const std::string& predecessor);
Command move_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentState state);
// Stops a plain deployment, and lets the leader undo an atomic one.
Command fail_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentFailure failure);

// Creates or updates a secret or config. New content makes one of the stack's own a versioned one. The
// command is empty if nothing changes.
Result<Command> deploy_secret(const Context& context, const std::string& stack, Kind kind, SecretSpec spec);
// Removes the updates of these services from the command, so that each changes once, with its own step.
void hold_back_services(Command& command, const std::set<std::string>& names);

// The plan's specs refer to networks, secrets and configs by name.
Result<Command> hand_over_deployment(const Context& context, const std::string& stack, const std::string& id,
                                     DeploymentPlan plan);
// Points the references at the objects that now have their names.
void refer_to_current_versions(const Store& store, ContainerSpec& container);
// Fails if a global service or job would get no task at all, unless it has none now either. `current` may be
// null.
Result<> check_global_placement(const Store& store, const Service* current, const ServiceSpec& spec);
// Whether a write of this job would interrupt its run. A job with a schedule keeps running.
bool has_run_in_progress(const Store& store, const Service& service);
// Returns the command that creates or updates the service.
Result<Command> apply_deployment_step(const Context& context, const DeploymentStep& step);

}  // namespace panal::control
