#include "api/stacks/deploy.h"

#include <fmt/core.h>

#include "access/user_spec.h"
#include "api/access/user_directory.h"
#include "api/cluster/secret_request.h"
#include "api/stacks/home_plan.h"
#include "api/stacks/turn.h"
#include "base/json_path.h"
#include "monitor/audit_log.h"

namespace panal::stacks {

static Task<Result<>> send_to_leader(SwarmWriter& writer, const std::string& stack, const std::string& id,
                                     const DeployRequest& request, const PlannedDeployment& planned) {
  for (size_t i = 0; i < request.steps.size(); ++i) {
    const RequestedStep& step = request.steps[i];
    if (step.kind == Kind::kService || !planned.results[i]) continue;
    CO_TRYV(check_is_sending(writer.store(), stack, id));
    if (step.kind == Kind::kNetwork) {
      CO_TRYV(co_await write_network_step(writer, step));
      continue;
    }
    CO_TRY(const SecretRequest secret, from_json<SecretRequest>(step.spec));
    CO_TRYV(co_await writer.propose([&](const Context& context) -> Result<Command> {
      TRY(Command command, deploy_secret(context, stack, step.kind, secret.spec));
      hold_back_services(command, planned.services);
      return command;
    }));
  }
  CO_TRYV(co_await writer.propose(hand_over_deployment, stack, id, planned.plan));
  co_return Result<>{};
}

Task<Result<StartedDeployment>> deploy_stack(SwarmWriter& writer, std::string stack,
                                             const DeployRequest& request) {
  CO_TRY(DeploymentStart start, co_await check_turn(writer, stack, request.ticket, request.predecessor));
  start.mode = request.is_atomic ? DeploymentMode::kAtomic : DeploymentMode::kPlain;
  CO_TRY(start.project, make_project_start(writer, stack, request));
  CO_TRY(PlannedDeployment planned, co_await plan_deployment(writer, stack, request));
  CO_TRYV(co_await claim_turn(writer, stack, start));
  const Result<> sent = co_await send_to_leader(writer, stack, start.id, request, planned);
  if (!sent) co_await abandon_turn(writer, stack, start, sent.error().message);
  co_return StartedDeployment{start.id, std::move(planned.results), sent.has_value()};
}

// Records each accepted step like the single request that it stands for.
static void audit_steps(ApiDeps& deps, const Call& call, const DeployRequest& request,
                        const std::vector<Result<JsonObject>>& results) {
  if (!call.user && !deps.users->has_users()) return;
  for (size_t i = 0; i < request.steps.size(); ++i) {
    const RequestedStep& step = request.steps[i];
    if (!results[i]) continue;
    deps.audit->record({.user = call.user ? call.user->name : access::kSocketUser,
                        .action = fmt::format("{} {}", name_of(step.kind),
                                              step.spec.is_null() ? "remove"
                                              : step.id.empty()   ? "create"
                                                                  : "update"),
                        .object = string_at(step.spec.is_null() ? Json(*results[i]) : step.spec, {"Name"}),
                        .result = "ok",
                        .remote = call.request().remote});
  }
}

static JsonArray step_results_json(const std::vector<Result<JsonObject>>& results) {
  JsonArray list;
  for (const Result<JsonObject>& result : results) list.push_back(step_result_json(result));
  return list;
}

Task<Result<>> handle_stack_deploy(ApiDeps& deps, Call& call) {
  const std::string& stack = call.arg();
  const bool is_dry_run = call.request().flag("dry-run");
  call.is_audited = !is_dry_run;
  deps.deployments->on_other_command(call.user_name(), stack);
  CO_TRY(const std::string body, co_await call.http.body(kMaxDeploymentBytes));
  CO_TRY(DeployRequest request, decode_json<DeployRequest>(body));
  CO_TRYV(check_deploy_request(stack, request));
  inherit_registry_auth(call.request(), request.steps);
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));

  SwarmWriter writer(deps, manager, call.user, api_minor_version(call.request()));
  if (is_dry_run) {
    CO_TRYV(make_project_start(writer, stack, request));
    CO_TRY(const PlannedDeployment planned, co_await preview_deployment(writer, stack, request));
    co_return co_await call.reply_json(200, JsonObject{{"Results", step_results_json(planned.results)}});
  }
  CO_TRY(const StartedDeployment started, co_await deploy_stack(writer, stack, request));
  if (started.is_handed_over) audit_steps(deps, call, request, started.results);
  co_return co_await call.reply_json(
      200, JsonObject{{"ID", started.id}, {"Results", step_results_json(started.results)}});
}

}  // namespace panal::stacks
