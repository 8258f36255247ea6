#include "swarm/stacks/steps.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "model/exclusive_resources.h"
#include "swarm/control/http_routes.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/spec/policies.h"
#include "swarm/stacks/judge.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/service_verdict.h"

namespace panal::stacks {

const Service* find_stack_service(const Store& store, const std::string& stack, const std::string& name) {
  const auto& ids = store.indexes.services_by_name(name);
  const Service* service = ids.empty() ? nullptr : store.service(*ids.begin());
  return service && stack_of(service->spec.labels) == stack ? service : nullptr;
}

bool is_displaced(const Store& actual, const Store& planned, const DeploymentPlan& plan,
                  const ServiceSpec& removed) {
  for (const DeploymentStep& step : plan.steps) {
    const Service* current = find_stack_service(actual, stack_of(removed.labels), step.service.spec.name);
    if (takes_over_from(removed, current ? &current->spec : nullptr, step.service.spec)) return true;
  }
  const auto routes = control::check_service_routes(planned, removed, /*current=*/nullptr);
  return !routes && routes.error().code == Code::kConflict;
}

bool becomes_job(const ServiceSpec& current, const ServiceSpec& next) {
  return may_finish(current) && is_job(next.mode);
}

const SecretObject* find_named_secret(const Store& store, Kind kind, const std::string& name) {
  const auto& ids =
      (kind == Kind::kSecret ? store.indexes.secrets_by_name : store.indexes.configs_by_name)(name);
  return ids.empty() ? nullptr : &control::secret_table(store, kind).at(*ids.begin());
}

void refer_to_current_versions(const Store& store, ContainerSpec& container) {
  for (const Kind kind : {Kind::kSecret, Kind::kConfig})
    for (NamedReference& reference : kind == Kind::kSecret ? container.secrets : container.configs)
      if (const SecretObject* object = find_named_secret(store, kind, reference.name))
        reference.id = object->meta.id;
}

Result<> check_global_placement(const Store& store, const Service* current, const ServiceSpec& spec) {
  const bool is_global = spec.mode == ServiceMode::kGlobal || spec.mode == ServiceMode::kGlobalJob;
  if (!is_global || has_eligible_node(store, spec.task) ||
      (current && !has_eligible_node(store, current->spec.task)))
    return {};
  return fail(Code::kConflict, "no available node satisfies its placement");
}

bool has_run_in_progress(const Store& store, const Service& service) {
  const auto is_running = [&store](const std::string& id) {
    const ClusterTask& task = *store.task(id);
    const Node* node = store.node(task.node_id);
    return should_run(task) && task.status.state == TaskState::kRunning &&
           task.failures < kCrashLoopFailures && node && is_node_serving(*node);
  };
  if (has_schedule(service.spec) || (!is_job(service.spec.mode) && !may_finish(service.spec))) return false;
  const auto history = store.stacks.find(stack_of(service.spec.labels));
  const auto awaited =
      history == store.stacks.end() ? std::set<std::string>() : find_awaited_completions(history->second);
  return choose_goal(store, service, awaited) == Goal::kFinish &&
         std::ranges::any_of(store.indexes.tasks_by_service(service.meta.id), is_running);
}

std::vector<const ClusterTask*> find_departing_tasks(const Store& store) {
  std::vector<const ClusterTask*> tasks;
  for (const auto& [service_id, task_ids] : store.indexes.tasks_by_service.all()) {
    if (service_id.empty() || store.service(service_id)) continue;
    for (const std::string& id : task_ids) {
      const ClusterTask* task = store.task(id);
      const Node* node = store.node(task->node_id);
      if (is_placed(*task) && node && is_node_serving(*node)) tasks.push_back(task);
    }
  }
  return tasks;
}

const ClusterTask* find_departing_writer(const Store& store, const ServiceSpec& spec) {
  const std::vector<Mount>& mounts = spec.task.container.mounts;
  if (mounts.empty()) return nullptr;
  for (const ClusterTask* task : find_departing_tasks(store))
    if (writes_data_of(task->spec.container.mounts, mounts)) return task;
  return nullptr;
}

Result<Command> apply_deployment_step(const Context& context, const DeploymentStep& step) {
  ServiceSpec spec = step.service.spec;
  refer_to_current_versions(context.store, spec.task.container);  // Another request may have updated one.
  const auto& ids = context.store.indexes.services_by_name(spec.name);
  if (ids.empty()) {
    TRY(Service service, control::new_service(context, std::move(spec)));
    service.registry_auth = step.service.registry_auth;
    return control::create_service(context, service);
  }

  const Service& current = *context.store.service(*ids.begin());
  if (stack_of(current.spec.labels) != stack_of(spec.labels))
    return fail(Code::kConflict, "a service outside the stack has that name");
  spec.task.force_update = std::max(spec.task.force_update, current.spec.task.force_update);
  TRY(Command command,
      control::update_service(
          context, current.meta.id,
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

}  // namespace panal::stacks
