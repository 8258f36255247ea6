#include "api/stacks/deployments.h"

#include "access/deployment_policy.h"
#include "api/access/gate.h"
#include "api/body.h"
#include "api/stacks/deploy.h"
#include "api/stacks/deployment_view.h"
#include "api/stacks/rollback.h"
#include "api/stacks/turn.h"
#include "swarm/stacks/rollback.h"

namespace panal::stacks {

static constexpr size_t kMaxAbortMessageBytes = 1024;

static Task<Result<>> handle_list_deployments(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const JsonArray list = co_await describe_deployments(deps, manager, call.user, call.arg(), /*id=*/"");
  co_return co_await call.reply_json(200, list);
}

static Task<Result<>> handle_inspect_deployment(ApiDeps& deps, Call& call) {
  const std::string stack = call.arg(), id = call.arg(1), after = call.request().param("after");
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const auto has_changed = [&] {
    const StackDeployment* deployment = find_stored_deployment(manager->store(), stack, id);
    return !deployment || deployment_version(*deployment, rights_of(deps, call.user)) != after;
  };
  co_await manager->changed().wait_until(deps.loop, has_changed, kMaxResponseDelay);
  const JsonArray found = co_await describe_deployments(deps, manager, call.user, stack, id);
  if (found.empty())
    co_return fail(Code::kNotFound, "stack " + stack + " has no deployment " + id.substr(0, 64));
  co_return co_await call.reply_json(200, found.front());
}

static Task<Result<>> handle_cancel_deployment(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const std::string stack = call.arg(), id = call.request().param("id");
  const auto build = [&](const Context& context) -> Result<Command> {
    const StackDeployment* deployment = find_cancellable_deployment(context.store, stack);
    if (!deployment || (!id.empty() && id != deployment->id))
      return fail(Code::kNotFound, "no deployment of stack " + stack + " is in progress");
    TRYV(access::check_deployment_control(writer.rights(), deployment->user));
    return cancel_deployment(
        context, stack, *deployment,
        call.user ? "user " + call.user_name() + " has cancelled it" : "it was cancelled",
        call.request().flag("force") ? RunningJobs::kStop : RunningJobs::kSpare);
  };
  CO_TRY(const Command command, co_await writer.propose(build));
  co_return co_await call.reply_json(200, JsonObject{{"ID", command.transition->id}});
}

static Task<Result<>> handle_dismiss_deployment(ApiDeps& deps, Call& call) {
  const bool is_receipt = call.request().flag("received");
  call.is_audited = !is_receipt;
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const auto build = [&](const Context& context) -> Result<Command> {
    TRY(Command command,
        acknowledge_deployment(context, call.arg(), call.request().param("id"),
                               is_receipt ? Acknowledgment::kReceived : Acknowledgment::kDismissed));
    // A receipt leaves no entry in the audit log, so it must not silence the failure of another user.
    const StackDeployment* deployment =
        find_stored_deployment(context.store, call.arg(), command.transition->id);
    if (is_receipt) TRYV(access::check_deployment_control(writer.rights(), deployment->user));
    return command;
  };
  CO_TRY(const Command command, co_await writer.propose(build));
  co_return co_await call.reply_json(200, JsonObject{{"ID", command.transition->id}});
}

// ---- Atomic deployments whose client writes the services

// Authorizes the removal of the listed services, and returns those that the leader is to remove.
static Result<std::vector<std::string>> accept_pruned(SwarmWriter& writer, const std::string& stack,
                                                      const std::vector<std::string>& ids) {
  Command removals;
  std::vector<std::string> accepted;
  const std::set<std::string> listed(ids.begin(), ids.end());
  for (const std::string& id : writer.store().indexes.services_by_stack(stack)) {
    if (!listed.contains(id)) continue;
    removals.remove(Kind::kService, id);
    accepted.push_back(id);
  }
  TRYV(writer.sign(std::move(removals)));
  return accepted;
}

// The client reports the states kSending, kWatching and kFailed. The leader decides on the others.
static Task<Result<>> handle_atomic_transition(ApiDeps& deps, Call& call) {
  call.is_audited = false;
  CO_TRY(const Json body, co_await read_json_body(call));
  DeploymentTransition transition{.stack = call.arg(), .id = call.arg(1)};
  CO_TRY(transition.state, decode_field<DeploymentState>(body.get_object(), "State"));
  CO_TRY(const auto message, decode_field<std::string>(body.get_object(), "Message"));
  transition.failure.message = to_utf8(message.substr(0, kMaxAbortMessageBytes));
  CO_TRY(const auto pruned, decode_field<std::vector<std::string>>(body.get_object(), "Prune"));
  CO_TRYV(check_swarm_id(transition.id));
  if (!pruned.empty() && transition.state != DeploymentState::kSending)
    co_return fail(Code::kInvalid, "only the state sending can have services to prune");
  if (transition.state > DeploymentState::kFailed)
    co_return fail(Code::kInvalid, "the state must be sending, watching or failed");
  CO_TRYV(check_stack_name(transition.stack));

  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  if (!pruned.empty()) {
    call.is_audited = true;
    CO_TRY(transition.plan.pruned, accept_pruned(writer, transition.stack, pruned));
    call.object = transition.stack;
  }
  CO_TRYV(co_await writer.propose([&](const Context& context) -> Result<Command> {
    if (const StackDeployment* active = find_active_deployment(context.store, transition.stack);
        active && active->has_plan())
      TRYV(check_stack_is_idle(writer.store(), transition.stack));
    Command command;
    command.time = context.now;
    command.transition = transition;
    return command;
  }));
  co_return Result<>{};
}

void add_deployment_routes(Api& api) {
  const Permission read{Access::kRead, Subject::kStack}, deploy{Access::kDeploy, Subject::kStack};
  api.route("POST", "/panal/stacks/{}/deploy", deploy, handle_stack_deploy);
  api.route("POST", "/panal/stacks/{}/rollback", deploy, handle_stack_rollback);
  api.route("GET", "/panal/stacks/{}/deployments", read, handle_list_deployments);
  api.route("GET", "/panal/stacks/{}/deployments/{}", read, handle_inspect_deployment);
  api.route("POST", "/panal/stacks/{}/cancel", deploy, handle_cancel_deployment);
  api.route("POST", "/panal/stacks/{}/dismiss", deploy, handle_dismiss_deployment);
  api.route("POST", "/panal/stacks/{}/preview", deploy, handle_stack_preview);
  api.route("POST", "/panal/stacks/{}/deployments/{}", deploy, handle_atomic_transition);
}

}  // namespace panal::stacks
