#include "swarm/stacks/deployment.h"

#include <fmt/core.h>

#include <algorithm>

#include "model/cluster_state.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/spec/policies.h"
#include "swarm/verdict/service_verdict.h"

namespace panal::control {

Result<> check_deployments_supported(const Store& store) {
  const auto checked = check_managers_support(store, "deployments by the leader", kRelease14);
  return checked ? checked : fail(Code::kUnsupported, checked.error().message);
}

const StackDeployment* find_active_deployment(const Store& store, const std::string& stack) {
  const auto history = store.stacks.find(stack);
  return history == store.stacks.end() ? nullptr : history->second.active_deployment();
}

Result<> check_stack_is_idle(const Store& store, const std::string& stack) {
  const StackDeployment* active = find_active_deployment(store, stack);
  if (!active) return {};
  return fail(
      Code::kConflict,
      fmt::format("a deployment of stack {0}{1} is in progress: wait for it, or run: panal stack cancel {0}",
                  stack, active->user.empty() ? "" : " by user " + active->user));
}

Result<> check_is_sending(const Store& store, const std::string& stack, const std::string& id) {
  const StackDeployment* active = find_active_deployment(store, stack);
  if (active && active->id == id && active->state == DeploymentState::kSending) return {};
  return fail(Code::kConflict, "the deployment has ended");
}

Command move_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentState state) {
  Command command;
  command.time = context.now;
  command.author.deployment = deployment.id;
  command.transition = {stack, deployment.id, state, deployment.mode};
  return command;
}

Command begin_deployment(const Context& context, const std::string& stack, const std::string& id,
                         DeploymentMode mode, const std::string& predecessor) {
  Command command = move_deployment(context, stack, {.id = id, .mode = mode}, DeploymentState::kSending);
  command.transition->predecessor = predecessor;
  return command;
}

Command fail_deployment(const Context& context, const std::string& stack, const StackDeployment& deployment,
                        DeploymentFailure failure) {
  Command command =
      move_deployment(context, stack, deployment,
                      deployment.is_atomic() ? DeploymentState::kFailed : DeploymentState::kStopped);
  command.transition->failure = std::move(failure);
  return command;
}

// Unlike find_secret(), it does not take the name for the prefix of an ID.
static const SecretObject* find_named_secret(const Store& store, Kind kind, const std::string& name) {
  const auto& ids =
      (kind == Kind::kSecret ? store.indexes.secrets_by_name : store.indexes.configs_by_name)(name);
  return ids.empty() ? nullptr : &secret_table(store, kind).at(*ids.begin());
}

Result<Command> deploy_secret(const Context& context, const std::string& stack, Kind kind, SecretSpec spec) {
  const SecretObject* current = find_named_secret(context.store, kind, spec.name);
  if (!current) return create_secret(context, kind, spec);
  // To an update, no data means that the content stays.
  if (spec.data.empty()) return invalid_argument(fmt::format("{} data must be larger than 0", name_of(kind)));
  const bool has_new_content = base64_decode(spec.data) != current->data;
  // Any other object may have users that do not expect a change.
  if (stack_of(current->labels) == stack) {
    if (const auto versions = current->labels.find(kVersionsLabel); versions != current->labels.end())
      spec.labels.insert(*versions);
    if (has_new_content) spec.labels.emplace(kVersionsLabel, "5");
  }
  if (!has_new_content && spec.labels == current->labels) return Command();
  const bool is_immutable = has_new_content && !spec.labels.contains(kVersionsLabel);
  Result<Command> command =
      update_secret(context, kind, current->meta.id, {current->meta.version, std::move(spec)});
  if (!command && is_immutable)
    command.error().message += "; to deploy different content, give it a new name in the Compose file";
  return command;
}

void hold_back_services(Command& command, const std::set<std::string>& names) {
  std::erase_if(command.changes, [&names](const Change& change) {
    return change.kind == Kind::kService && names.contains(std::get<Service>(*change.object).spec.name);
  });
}

void refer_to_current_versions(const Store& store, ContainerSpec& container) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs)
      if (const SecretObject* object = find_named_secret(store, kind, reference.name))
        reference.id = object->meta.id;
}

Result<Command> hand_over_deployment(const Context& context, const std::string& stack, const std::string& id,
                                     DeploymentPlan plan) {
  TRYV(check_is_sending(context.store, stack, id));
  for (DeploymentStep& step : plan.steps) {
    step.service.spec = with_network_ids(context.store, std::move(step.service.spec));
    refer_to_current_versions(context.store, step.service.spec.task.container);
  }
  Command command = move_deployment(context, stack, *find_active_deployment(context.store, stack),
                                    DeploymentState::kWatching);
  command.transition->plan = std::move(plan);
  return command;
}

Result<> check_global_placement(const Store& store, const Service* current, const ServiceSpec& spec) {
  const bool is_global = spec.mode == ServiceMode::kGlobal || spec.mode == ServiceMode::kGlobalJob;
  if (!is_global || has_eligible_node(store, spec.task) ||
      (current && !has_eligible_node(store, current->spec.task)))
    return {};
  return fail(Code::kConflict, "no available node satisfies its placement");
}

bool has_run_in_progress(const Store& store, const Service& service) {
  if (!is_job(service.spec.mode) || has_schedule(service.spec)) return false;
  return std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id),
                             [&store](const std::string& id) {
                               const ClusterTask& task = *store.task(id);
                               const Node* node = store.node(task.node_id);
                               return should_run(task) && task.status.state == TaskState::kRunning &&
                                      task.failures < kCrashLoopFailures && node && is_node_serving(*node);
                             });
}

Result<Command> apply_deployment_step(const Context& context, const DeploymentStep& step) {
  ServiceSpec spec = step.service.spec;
  refer_to_current_versions(context.store, spec.task.container);  // Another request may have updated one.
  const auto& ids = context.store.indexes.services_by_name(spec.name);
  if (ids.empty()) {
    TRY(Service service, new_service(context, std::move(spec)));
    service.registry_auth = step.service.registry_auth;
    return create_service(context, service);
  }

  const Service& current = *context.store.service(*ids.begin());
  if (stack_of(current.spec.labels) != stack_of(spec.labels))
    return fail(Code::kConflict, "a service outside the stack has that name");
  spec.task.force_update = std::max(spec.task.force_update, current.spec.task.force_update);
  TRY(Command command,
      update_service(context, current.meta.id,
                     {.version = current.meta.version, .spec = std::move(spec), .is_deployment = true}));
  auto& written = std::get<Service>(*command.changes.front().object);
  written.registry_auth = step.service.registry_auth;
  // The file asks for what a rollback is restoring. Clients must not take that for the failure of this
  // deployment.
  if (is_rolling_back(written)) {
    written.update = UpdateStatus{.state = UpdateState::kUpdating,
                                  .message = "update in progress",
                                  .started = context.now,
                                  .target_version = written.spec_version};
    written.previous = written.spec;
    written.previous_auth = written.registry_auth;
  }
  return command;
}

}  // namespace panal::control
