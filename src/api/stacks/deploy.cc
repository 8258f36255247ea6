#include "api/stacks/deploy.h"

#include <fmt/core.h>

#include "access/user_spec.h"
#include "api/access/audit_log.h"
#include "api/access/user_directory.h"
#include "api/cluster/secret_request.h"
#include "api/stacks/preview.h"
#include "base/json_path.h"
#include "model/exclusive_resources.h"
#include "store/rules.h"
#include "store/stack_recorder.h"
#include "swarm/control/http_routes.h"
#include "swarm/http_ingress/panal_labels.h"
#include "swarm/http_ingress/routes.h"
#include "swarm/http_ingress/sources.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/placement_preview.h"

namespace panal {

namespace {

struct DeployRequest {
  std::vector<RequestedStep> steps;
  bool is_atomic = false;
  std::optional<std::string> predecessor;  // the last deployment when the client began to read the stack
};
template <class A>
void fields(A& a, DeployRequest& request) {
  a("Steps", request.steps);
  a("Atomic", request.is_atomic);
  a("After", request.predecessor);
}

// Turns the request into the leader's plan, and a result for each step.
class DeploymentPlanner {
 public:
  DeploymentPlanner(SwarmWriter trial, const DeployRequest& request)
      : trial_(std::move(trial)), request_(request), stack_(trial_.call().arg()) {
    trial_.begin_dry_run();
  }

  Task<void> run() {
    for (const RequestedStep& step : request_.steps) results.push_back(co_await plan_step(step));
    for (size_t i = 0; i < results.size(); ++i)
      if (request_.steps[i].kind == Kind::kSecret && results[i])
        if (const auto checked = check_routes_accept(string_at(request_.steps[i].spec, {"Name"})); !checked)
          results[i] = fail(checked.error());
    for (const auto& [index, service] : removals_) {
      const bool goes_first = !request_.is_atomic || is_displaced(service.spec);
      (goes_first ? plan.displaced : plan.pruned).push_back(service.meta.id);
      (*results[index])["First"] = goes_first;
      (*results[index])["Name"] = service.spec.name;
    }
  }

  void add_placement_obstacles() {
    const auto obstacles = find_unplaceable_services(actual(), trial_.context(), services);
    for (Result<JsonObject>& result : results)
      if (const auto found = obstacles.find(result ? string_at(*result, {"Name"}) : "");
          found != obstacles.end())
        (*result)["Obstacle"] = found->second;
  }

  // Fails with all rejections.
  Result<> check_is_accepted() const {
    const bool is_all_valid =
        std::ranges::all_of(results, [](const auto& result) { return result.has_value(); });
    Error error{Code::kInvalid, ""};
    for (size_t i = 0; i < results.size(); ++i) {
      const RequestedStep& step = request_.steps[i];
      Result<JsonObject> result = results[i];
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

  DeploymentPlan plan;
  std::vector<Result<JsonObject>> results;
  std::set<std::string> services;  // the names of those that are written or removed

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
    if (rejected_.contains(dependency.service)) return {};
    TRY(const Service* service, find_own_service(dependency.service));
    return dependency.must_complete ? check_can_complete(service->spec) : Result<>{};
  }

  Task<Result<JsonObject>> plan_step(const RequestedStep& step) {
    if (step.kind != Kind::kService) co_return co_await try_step(trial_, step, StepExecutor::kLeader);
    Service service;
    if (!step.id.empty() || step.spec.is_null()) {
      CO_TRY(const Service* current, find_own_service(step.id));
      service = *current;
    }
    const std::string name = step.spec.is_null() ? service.spec.name : string_at(step.spec, {"Name"});
    if (name.empty() || !services.insert(name).second)
      co_return fail(Code::kInvalid, "each service needs a name, and can have only one step");
    Result<JsonObject> result = co_await try_step(trial_, step, StepExecutor::kLeader);
    if (!result)
      rejected_.insert(name);
    else if (step.spec.is_null())
      removals_[results.size()] = std::move(service);
    else
      CO_TRYV(add_write(name, step.dependencies, *result));
    co_return result;
  }

  Result<> add_write(const std::string& name, const std::vector<StepDependency>& dependencies,
                     JsonObject& result) {
    TRY(const Service* written, find_own_service(name));
    DeploymentStep step{{written->spec, written->registry_auth}};
    // A new network gets another ID than in the trial.
    for (NetworkAttachment& attachment : step.service.spec.task.networks)
      if (const ClusterNetwork* network = trial_.store().network(attachment.target))
        attachment.target = network->network.name;
    for (const StepDependency& dependency : dependencies) {
      const Result<> checked = check_dependency(dependency);
      if (!checked && !dependency.is_optional) return checked;
      if (checked)
        step.dependencies.push_back(dependency);
      else
        result["Warnings"].as_array().emplace_back(dependency.describe_failure(checked.error().message));
    }
    plan.steps.push_back(std::move(step));
    return {};
  }

  bool is_displaced(const ServiceSpec& removed) const {
    for (const DeploymentStep& step : plan.steps) {
      const auto& ids = actual().indexes.services_by_name(step.service.spec.name);
      if (takes_over_from(removed, ids.empty() ? nullptr : &actual().service(*ids.begin())->spec,
                          step.service.spec))
        return true;
    }
    const auto routes = control::check_service_routes(trial_.store(), removed, /*current=*/nullptr);
    return !routes && routes.error().code == Code::kConflict;
  }

  SwarmWriter trial_;
  const DeployRequest& request_;
  const std::string stack_;
  std::map<size_t, Service> removals_;  // by the index of their step
  std::set<std::string> rejected_;
};

Task<Result<>> send_to_leader(SwarmWriter& writer, const std::string& id, const DeployRequest& request,
                              const DeploymentPlanner& planner) {
  const std::string& stack = writer.call().arg();
  for (size_t i = 0; i < request.steps.size(); ++i) {
    const RequestedStep& step = request.steps[i];
    if (step.kind == Kind::kService || !planner.results[i]) continue;
    CO_TRYV(control::check_is_sending(writer.store(), stack, id));
    if (step.kind == Kind::kNetwork) {
      CO_TRYV(co_await write_network_step(writer, step));
      continue;
    }
    CO_TRY(const SecretRequest secret, from_json<SecretRequest>(step.spec));
    CO_TRYV(co_await writer.propose([&](const control::Context& context) -> Result<Command> {
      TRY(Command command, control::deploy_secret(context, stack, step.kind, secret.spec));
      control::hold_back_services(command, planner.services);
      return command;
    }));
  }
  CO_TRYV(co_await writer.propose(control::hand_over_deployment, stack, id, planner.plan));
  co_return Result<>{};
}

// Records each accepted step like the single request that it stands for.
void audit_steps(const SwarmWriter& writer, const DeployRequest& request, const DeploymentPlanner& planner) {
  const Call& call = writer.call();
  if (!call.user && !writer.deps().users->has_users()) return;
  for (size_t i = 0; i < request.steps.size(); ++i) {
    const RequestedStep& step = request.steps[i];
    if (!planner.results[i]) continue;
    writer.deps().audit->record(
        {.user = call.user ? call.user->name : access::kSocketUser,
         .action = fmt::format("{} {}", name_of(step.kind),
                               step.spec.is_null() ? "remove"
                               : step.id.empty()   ? "create"
                                                   : "update"),
         .object = string_at(step.spec.is_null() ? Json(*planner.results[i]) : step.spec, {"Name"}),
         .result = "ok",
         .remote = call.request().remote});
  }
}

// Returns the ID. Only a deployment that has changed nothing fails with kConflict, so that its client can
// repeat it.
Task<Result<std::string>> start_deployment(SwarmWriter& writer, const DeployRequest& request,
                                           const DeploymentPlanner& planner) {
  const std::string& stack = writer.call().arg();
  const StackDeployment deployment{
      .id = writer.deps().entropy.swarm_id(),
      .mode = request.is_atomic ? DeploymentMode::kAtomic : DeploymentMode::kPlain};
  writer.set_deployment(deployment.id);
  CO_TRYV(co_await writer.propose([&](const control::Context& context) -> Result<Command> {
    return control::begin_deployment(context, stack, deployment.id, deployment.mode, *request.predecessor);
  }));
  if (!control::check_is_sending(writer.store(), stack, deployment.id))
    co_return fail(Code::kConflict, "another deployment of stack " + stack + " has come first");

  const Result<> sent = co_await send_to_leader(writer, deployment.id, request, planner);
  if (sent) {
    audit_steps(writer, request, planner);
    co_return deployment.id;
  }
  // If this fails too, the leader gives up on the deployment by itself.
  (void)co_await writer.manager().propose(
      control::fail_deployment(writer.context(), stack, deployment, {sent.error().message}));
  co_return deployment.id;
}

}  // namespace

Result<> check_stack_name(const std::string& stack) {
  if (is_valid_dns_component(stack + "_a")) return {};
  return fail(Code::kInvalid, "invalid stack name: \"" + stack.substr(0, 64) + "\"");
}

Task<Result<>> handle_stack_deploy(ApiDeps& deps, Call& call) {
  const std::string& stack = call.arg();
  const bool is_dry_run = call.request().flag("dry-run");
  call.is_audited = !is_dry_run;
  deps.deployments->on_other_command(call.user_name(), stack);
  CO_TRY(const std::string body, co_await call.http.body(kMaxDeploymentBytes));
  CO_TRY(DeployRequest request, decode_json<DeployRequest>(body));
  CO_TRYV(check_step_count(request.steps.size()));
  CO_TRYV(check_stack_name(stack));
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  CO_TRYV(control::check_deployments_supported(manager->store()));
  if (!is_dry_run) {
    CO_TRYV(control::check_stack_is_idle(manager->store(), stack));
    const std::string last = stack_history(manager->store(), stack).last_deployment_id();
    if (std::exchange(request.predecessor, last).value_or(last) != last)
      co_return fail(Code::kConflict, "another deployment of stack " + stack + " has come first");
  }

  DeploymentPlanner planner({deps, call, manager}, request);
  co_await planner.run();
  call.object = stack;
  JsonObject response;
  if (is_dry_run) {
    planner.add_placement_obstacles();
  } else {
    CO_TRYV(planner.check_is_accepted());
    SwarmWriter writer(deps, call, manager);
    CO_TRY(response["ID"], co_await start_deployment(writer, request, planner));
    call.object = stack;
  }
  JsonArray& results = response["Results"].emplace_array();
  for (const Result<JsonObject>& result : planner.results) results.push_back(step_result_json(result));
  co_return co_await call.reply_json(200, response);
}

}  // namespace panal
