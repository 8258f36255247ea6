#include "api/stacks/planner.h"

#include <fmt/core.h>

#include "access/service_policy.h"
#include "api/cluster/spec_view.h"
#include "api/stacks/home_plan.h"
#include "api/stacks/plan_view.h"
#include "api/stacks/turn.h"
#include "base/json_path.h"
#include "store/rules.h"
#include "swarm/control/services.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/stacks/placement_preview.h"
#include "swarm/stacks/steps.h"

namespace panal::stacks {

namespace {

constexpr size_t kMaxStoredDependencies = 4 * kMaxDeploymentSteps;  // of one request
constexpr size_t kMaxDependencyNameBytes = 255;

class DeploymentPlanner {
 public:
  DeploymentPlanner(const SwarmWriter& writer, std::string stack, const DeployRequest& request)
      : trial_(writer.begin_dry_run()), request_(request), stack_(std::move(stack)) {}

  Task<void> run() {
    for (const RequestedStep& step : request_.steps) results_.push_back(co_await plan_step(step));
    for (size_t i = 0; i < results_.size(); ++i)
      if (request_.steps[i].kind == Kind::kSecret && results_[i])
        if (const auto checked = check_routes_accept(string_at(request_.steps[i].spec, {"Name"})); !checked)
          results_[i] = fail(checked.error());
    const bool prunes_last = request_.is_atomic || request_.is_awaited;
    for (const auto& [index, service] : removals_) {
      const bool goes_first = !prunes_last || is_displaced(actual(), trial_.store(), plan_, service.spec) ||
                              is_displaced_by_home(request_, service.spec);
      (goes_first ? plan_.displaced : plan_.pruned).push_back(service.meta.id);
      (*results_[index])["First"] = goes_first;
      (*results_[index])["Name"] = service.spec.name;
    }
  }

  void add_placement_obstacles() {
    const auto obstacles = find_unplaceable_services(actual(), trial_.context(), services_);
    for (Result<JsonObject>& result : results_)
      if (const auto found = obstacles.find(result ? string_at(*result, {"Name"}) : "");
          found != obstacles.end())
        (*result)["Obstacle"] = found->second;
  }

  // Fails with all rejections.
  Result<> check_is_accepted() const {
    const bool is_all_valid =
        std::ranges::all_of(results_, [](const auto& result) { return result.has_value(); });
    Error error{Code::kInvalid, ""};
    for (size_t i = 0; i < results_.size(); ++i) {
      const RequestedStep& step = request_.steps[i];
      Result<JsonObject> result = results_[i];
      if (is_all_valid && request_.is_atomic && bool_at(*result, {"First"}) && !step.may_go_first)
        result = fail(Code::kInvalid, "another service needs its place, which requires MayGoFirst");
      const bool is_used =
          step.kind == Kind::kService ||
          (!result && !services_routing_with_secret(trial_.store(), string_at(step.spec, {"Name"})).empty());
      if (result || (step.is_optional && !request_.is_atomic && !is_used)) continue;
      if (result.error().is(access::kAccessDenied))
        error = {Code::kForbidden, error.message, &access::kAccessDenied};
      error.message += fmt::format(
          "{} the {} {}: {}",
          error.message.empty() ? "nothing was changed, because the swarm would reject" : "\nand",
          name_of(step.kind), (step.spec.is_null() ? step.id : string_at(step.spec, {"Name"})).substr(0, 256),
          result.error().message);
    }
    return error.message.empty() ? Result<>{} : fail(std::move(error));
  }

  Result<PlannedDeployment> finish() {
    plan_.is_awaited = request_.is_awaited;
    plan_.ignores_ports = request_.ignores_ports;
    plan_.timeout_seconds = request_.timeout_seconds;
    for (const std::string& name : std::set(request_.verified.begin(), request_.verified.end())) {
      if (!rejected_.contains(name) && !find_stack_service(trial_.store(), stack_, name))
        return fail(Code::kInvalid, "service " + name.substr(0, 64) + " is not in the stack " + stack_);
      plan_.judged.push_back(name);
    }
    if (has_home(request_)) plan_.home = {request_.project->release, request_.project->steps};
    return PlannedDeployment{std::move(plan_), std::move(results_), std::move(services_)};
  }

 private:
  const Store& actual() const { return trial_.manager().store(); }

  Result<const Service*> find_own_service(const std::string& name) const {
    TRY(const Service* service, trial_.find_service(name));
    if (stack_of(service->spec.labels) == stack_) return service;
    return fail(Code::kInvalid, "service " + name + " is not in the stack " + stack_);
  }

  static std::set<std::string> find_route_errors(const Store& store, const std::string& service) {
    std::set<std::string> errors;
    for (const std::string& id : store.indexes.services_by_name(service))
      if (const auto source = route_source(store, *store.service(id)))
        for (const HttpRoute& route : parse_panal_routes(*source, store.cluster.ingress))
          if (!route.error.empty()) errors.insert(route.error);
    return errors;
  }

  // The secret is written first, so the check of a service takes its error for one that the service already
  // had.
  Result<> check_routes_accept(const std::string& secret) const {
    for (const std::string& service : services_routing_with_secret(trial_.store(), secret))
      for (const std::string& error : find_route_errors(trial_.store(), service))
        if (!find_route_errors(actual(), service).contains(error)) return fail(Code::kInvalid, error);
    return {};
  }

  Result<> check_dependency(const StepDependency& dependency) const {
    if (rejected_.contains(dependency.service) || is_at_home(request_, stack_, dependency.service)) return {};
    TRY(const Service* service, find_own_service(dependency.service));
    return dependency.must_complete ? check_can_complete(service->spec) : Result<>{};
  }

  Task<Result<JsonObject>> plan_step(const RequestedStep& step) {
    if (step.kind != Kind::kService) co_return co_await try_step(trial_, stack_, step, StepExecutor::kLeader);
    Service service;
    if (!step.id.empty() || step.spec.is_null()) {
      CO_TRY(const Service* current, find_own_service(step.id));
      service = *current;
    }
    const std::string name = step.spec.is_null() ? service.spec.name : string_at(step.spec, {"Name"});
    if (name.empty() || !services_.insert(name).second)
      co_return fail(Code::kInvalid, "each service needs a name, and can have only one step");
    const bool is_update = !step.id.empty() && !step.spec.is_null();
    Result<JsonObject> result = co_await (is_update ? try_update(step, service)
                                                    : try_step(trial_, stack_, step, StepExecutor::kLeader));
    if (!result)
      rejected_.insert(name);
    else if (step.spec.is_null())
      removals_[results_.size()] = std::move(service);
    else
      CO_TRYV(add_write(name, step, *result));
    co_return result;
  }

  // No update can change a mode, so a service that becomes a job is removed and created again.
  Task<Result<JsonObject>> try_update(const RequestedStep& step, const Service& current) {
    const Result<ServiceSpec> next = parse_service_spec(trial_.context(), step.spec);
    if (!next || next->name != current.spec.name || !becomes_job(current.spec, *next))
      co_return co_await try_step(trial_, stack_, step, StepExecutor::kLeader);

    RequestedStep creation = step;
    creation.id.clear();
    if (creation.registry_auth.empty() &&
        access::may_reuse_credentials(trial_.rights(), current.spec.task, next->task))
      creation.registry_auth = current.registry_auth;
    CO_TRYV(co_await trial_.propose(control::remove_service, current.meta.id));
    CO_TRY(JsonObject result, co_await try_step(trial_, stack_, creation, StepExecutor::kLeader));
    result["Before"] = stack_spec_view(actual(), current.spec);
    plan_.displaced.push_back(current.meta.id);
    co_return result;
  }

  Result<> add_write(const std::string& name, const RequestedStep& requested, JsonObject& result) {
    TRY(const Service* written, find_own_service(name));
    DeploymentStep step{{written->spec, written->registry_auth}};
    // A new network gets another ID than in the trial.
    for (NetworkAttachment& attachment : step.service.spec.task.networks)
      if (const ClusterNetwork* network = trial_.store().network(attachment.target))
        attachment.target = network->network.name;
    for (const StepDependency& dependency : requested.dependencies) {
      const Result<> checked = check_dependency(dependency);
      if (!checked && !dependency.is_optional) return checked;
      if (checked)
        step.dependencies.push_back(dependency);
      else
        result["Warnings"].as_array().emplace_back(dependency.describe_failure(checked.error().message));
    }
    step.service.dependencies = requested.declared_dependencies.value_or(step.dependencies);
    plan_.steps.push_back(std::move(step));
    return {};
  }

  SwarmWriter trial_;
  const DeployRequest& request_;
  const std::string stack_;
  DeploymentPlan plan_;
  std::vector<Result<JsonObject>> results_;
  std::set<std::string> services_;
  std::map<size_t, Service> removals_;  // by the index of their step
  std::set<std::string> rejected_;
};

}  // namespace

Result<> check_deploy_request(const std::string& stack, const DeployRequest& request) {
  TRYV(check_step_count(request.steps.size() + request.verified.size()));
  TRYV(check_stack_name(stack));
  TRYV(check_deployment_timeout(request.timeout_seconds));
  TRYV(check_project_request(request));
  size_t dependency_count = 0;
  for (const RequestedStep& step : request.steps) {
    dependency_count +=
        step.declared_dependencies ? step.declared_dependencies->size() : step.dependencies.size();
    if (!step.declared_dependencies) continue;
    for (const StepDependency& dependency : *step.declared_dependencies)
      if (dependency.service.empty() || dependency.service.size() > kMaxDependencyNameBytes)
        return fail(Code::kInvalid,
                    "invalid name of a dependency: \"" + dependency.service.substr(0, 64) + "\"");
  }
  if (dependency_count <= kMaxStoredDependencies) return {};
  return fail(Code::kTooLarge,
              fmt::format("a deployment can have at most {} dependencies", kMaxStoredDependencies));
}

Task<Result<PlannedDeployment>> plan_deployment(const SwarmWriter& writer, std::string stack,
                                                const DeployRequest& request) {
  DeploymentPlanner planner(writer, std::move(stack), request);
  co_await planner.run();
  CO_TRYV(planner.check_is_accepted());
  co_return planner.finish();
}

Task<Result<PlannedDeployment>> preview_deployment(const SwarmWriter& writer, std::string stack,
                                                   const DeployRequest& request) {
  DeploymentPlanner planner(writer, std::move(stack), request);
  co_await planner.run();
  planner.add_placement_obstacles();
  co_return planner.finish();
}

}  // namespace panal::stacks
