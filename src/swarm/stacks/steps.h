// The rules for the steps of a deployment, which the manager that plans it and the leader share.
#pragma once
#include "swarm/control/context.h"

namespace panal::stacks {

using control::Context;

// Fails if the command's author may not make its changes.
using AuthorizeCommand = std::function<Result<>(Command&)>;

// Returns null unless the stack has a service of this name.
const Service* find_stack_service(const Store& store, const std::string& stack, const std::string& name);

// Whether a step takes over a port, route, writable mount, device or the host network of a service that the
// plan removes. `planned` is the store after all steps and removals.
bool is_displaced(const Store& actual, const Store& planned, const DeploymentPlan& plan,
                  const ServiceSpec& removed);
// Whether the file turns a service that may finish into a job. No update can change a mode, so the plan must
// have the current service among those that it displaces.
bool becomes_job(const ServiceSpec& current, const ServiceSpec& next);

// Unlike control::find_secret(), it does not take the name for the prefix of an ID. Returns null if there is
// none.
const SecretObject* find_named_secret(const Store& store, Kind kind, const std::string& name);
// Points the references at the objects that now have their names.
void refer_to_current_versions(const Store& store, ContainerSpec& container);
// Fails if a global service or job would get no task at all, unless it has none now either. `current` may be
// null.
Result<> check_global_placement(const Store& store, const Service* current, const ServiceSpec& spec);
// Whether a write of this job or one-time command would interrupt its run. A job with a schedule keeps
// running.
bool has_run_in_progress(const Store& store, const Service& service);
// Returns the tasks of removed services that a reachable node is still stopping.
std::vector<const ClusterTask*> find_departing_tasks(const Store& store);
// Returns a task of a removed service that may still write data that the spec mounts, or null.
const ClusterTask* find_departing_writer(const Store& store, const ServiceSpec& spec);
// Returns the command that creates or updates the service.
Result<Command> apply_deployment_step(const Context& context, const DeploymentStep& step);

}  // namespace panal::stacks
