#include "access/deployment_policy.h"

#include <fmt/core.h>

namespace panal::access {

Result<> check_deployment_control(const Rights& rights, const std::string& owner) {
  if (!rights.is_limited() || rights.user().name == owner) return {};
  return rights.deny_without_admin("ending the deployment of another user");
}

static Result<> require_stack(const Rights& rights, const std::string& stack) {
  return rights.owns(stack) ? Result<>{} : rights.deny("the stack " + stack, "stack", stack);
}

static bool affects_home(const Store& store, const Command& command) {
  const std::optional<DeploymentTransition>& transition = command.transition;
  if (!transition) return !command.home_changes.empty();
  const auto history = store.stacks.find(transition->stack);
  const bool has_home =
      history != store.stacks.end() && history->second.home && history->second.has_services();
  return has_home || transition->plan.home || (transition->project && transition->project->home);
}

Result<> check_deployment_changes(const Rights& rights, const Command& command) {
  if (command.transition) TRYV(require_stack(rights, command.transition->stack));
  if (affects_home(rights.store(), command))
    return rights.deny_without_admin("changing a project that has containers on a node");
  if (!command.queue_change) return {};
  TRYV(require_stack(rights, command.queue_change->stack));
  const auto history = rights.store().stacks.find(command.queue_change->stack);
  if (history == rights.store().stacks.end()) return {};
  for (const QueuedDeployment& place : history->second.queue)
    if (place.id == command.queue_change->id) return check_deployment_control(rights, place.user);
  return {};
}

// A user who was removed may have been an admin.
static const StackDeployment* find_atomic_admin_deployment(const Rights& rights, const std::string& stack) {
  const auto history = rights.store().stacks.find(stack);
  const StackDeployment* active =
      history == rights.store().stacks.end() ? nullptr : history->second.active_deployment();
  if (!active || !active->is_atomic()) return nullptr;
  const ApiUser* owner = rights.users().find(active->user);
  return !owner || owner->role == UserRole::kAdmin ? active : nullptr;
}

static std::unexpected<Error> deny_during_deployment(const Rights& rights, const std::string& stack) {
  return rights.deny(
      fmt::format("an admin's atomic deployment of stack {} is in progress: wait until it has ended", stack));
}

Result<> check_spares_admin_deployments(const Rights& rights, const Command& command) {
  for (const Change& change : command.changes) {
    if (change.kind != Kind::kService) continue;
    const Service* after = change.object ? &std::get<Service>(*change.object) : nullptr;
    for (const Service* service : {rights.store().service(change.id), after})
      if (service && find_atomic_admin_deployment(rights, stack_of(service->spec.labels)))
        return deny_during_deployment(rights, stack_of(service->spec.labels));
  }
  if (!command.transition) return {};
  // A deployment whose client writes the services passes its base revision on to one that replaces it.
  const StackDeployment* active = find_atomic_admin_deployment(rights, command.transition->stack);
  if (active && (active->id == command.transition->id || !active->has_plan()))
    return deny_during_deployment(rights, command.transition->stack);
  return {};
}

}  // namespace panal::access
