#include "api/stacks/deployments.h"

#include <fmt/core.h>

#include "api/access/gate.h"
#include "api/body.h"
#include "api/stacks/deploy.h"
#include "api/stacks/preview.h"
#include "swarm/spec/feature_gates.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/rollback.h"
#include "swarm/stacks/undo.h"
#include "swarm/verdict/findings.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {

static constexpr size_t kMaxAbortMessageBytes = 1024;

JsonObject deployment_json(const StackDeployment& deployment, const access::Rights& rights) {
  const bool may_read_logs = !rights.is_limited() || !rights.sees_all_stacks();
  return {{"ID", deployment.id},
          {"Mode", name_of(deployment.mode)},
          {"State", name_of(deployment.state)},
          {"User", deployment.user},
          {"Started", rfc3339(deployment.started)},
          {"Base", deployment.base_revision},
          {"Applied", deployment.applied_steps},
          {"Prune", json_array(deployment.plan.pruned)},
          {"Message", deployment.failure.message},
          {"FailedService", deployment.failure.service},
          {"FailedTask", deployment.failure.task_id},
          {"Output", may_read_logs ? deployment.failure.output.value_or("") : ""},
          {"Warnings", json_array(deployment.warnings)}};
}

using PortsByService = std::map<std::string, ServicePorts>;

// Asks the leader for the closed ports on which the stack's deployment waits.
static Task<PortsByService> find_awaited_ports(ManagerPtr manager, std::string stack) {
  const Store& store = manager->store();
  std::vector<FindingQuery> queries;
  if (const StackDeployment* active = control::find_active_deployment(store, stack))
    for (const DeploymentStep& step : active->plan.steps)
      for (const std::string& id : store.indexes.services_by_name(step.service.spec.name))
        if (has_checked_ports(store, *store.service(id))) queries.push_back({.service_id = id});
  PortsByService awaited;
  for (const FindingQuery& query : queries) {
    const WorkloadFindings findings = co_await manager->findings().find(query);
    if (findings.source != WorkloadFindings::Source::kLeader) break;
    for (const auto& [id, ports] : findings.ports)
      if (ports.fault && ports.fault->is_suspect) awaited[id] = ports;
  }
  co_return awaited;
}

static std::string describe_step_progress(const Store& store, const StackDeployment& deployment, size_t index,
                                          const PortsByService& awaited, WallTime now) {
  const DeploymentStep& step = deployment.plan.steps[index];
  if (index >= deployment.applied_steps) {
    for (const std::string& id : store.indexes.services_by_name(step.service.spec.name))
      if (control::has_run_in_progress(store, *store.service(id))) return "its previous run has not finished";
    std::vector<std::string> names;
    names.reserve(step.dependencies.size());
    for (const StepDependency& dependency : step.dependencies) names.push_back(dependency.service);
    return names.empty() ? "queued" : "waiting for " + join(names, ", ");
  }
  const auto& ids = store.indexes.services_by_name(step.service.spec.name);
  if (ids.empty()) return "removed";
  const ServicePorts ports = awaited.contains(*ids.begin()) ? awaited.at(*ids.begin()) : ServicePorts{};
  const WorkloadVerdict verdict = judge_service(store, *store.service(*ids.begin()), ports, now).workload;
  if (!verdict.message.empty()) return verdict.message;
  if (verdict.type == WorkloadType::kJob)
    return verdict.state == WorkloadState::kStopped ? "job complete" : "job running";
  return fmt::format("{} of {} tasks running{}", verdict.working, verdict.desired,
                     is_rollout_active(*store.service(*ids.begin())) ? ", updating" : "");
}

static Task<Result<>> handle_list_deployments(ApiDeps& deps, Call& call) {
  CO_TRY(const ManagerPtr manager, co_await synced_manager(deps));
  const PortsByService awaited = co_await find_awaited_ports(manager, call.arg());
  const Store& store = manager->store();
  CO_TRYV(control::check_deployments_supported(store));
  JsonArray list;
  const auto history = store.stacks.find(call.arg());
  if (history == store.stacks.end()) co_return co_await call.reply_json(200, list);
  for (const StackDeployment& deployment : history->second.deployments) {
    JsonObject entry = deployment_json(deployment, rights_of(deps, call.user));
    entry["HasDisplaced"] = std::ranges::any_of(
        deployment.plan.displaced, [&store](const std::string& id) { return !store.service(id); });
    if (const Service* job = deployment.is_active() && !deployment.stops_jobs
                                 ? find_running_job(store, history->second, deps.loop.wall_now())
                                 : nullptr)
      entry["RunningJob"] = job->spec.name;
    JsonObject& progress = entry["Progress"].emplace_object();
    for (size_t i = 0; i < deployment.plan.steps.size(); ++i)
      progress[deployment.plan.steps[i].service.spec.name] =
          describe_step_progress(store, deployment, i, awaited, deps.loop.wall_now());
    list.push_back(std::move(entry));
  }
  co_return co_await call.reply_json(200, list);
}

static Task<Result<>> handle_cancel_deployment(ApiDeps& deps, Call& call) {
  CO_TRY(SwarmWriter writer, co_await SwarmWriter::open(deps, call));
  const std::string stack = call.arg(), id = call.request().param("id");
  const bool stops_jobs = call.request().flag("force");
  const auto build = [&](const control::Context& context) -> Result<Command> {
    const StackDeployment* active = control::find_active_deployment(context.store, stack);
    if (!active || (!id.empty() && id != active->id))
      return fail(Code::kNotFound, "no deployment of stack " + stack + " is in progress");
    // The undo of an admin's deployment could bring back what that admin has withdrawn.
    if (const access::Rights rights = writer.rights();
        rights.is_limited() && active->user != call.user_name())
      return rights.deny_without_admin("cancelling the deployment of another user");
    if (const Service* job = find_running_job(context.store, context.store.stacks.at(stack), context.now);
        job && active->is_atomic() && !stops_jobs)
      return fail(Code::kConflict,
                  "the job " + job->spec.name +
                      " is running, and a rollback may interrupt it: wait for it, or add --force");
    Command command = control::fail_deployment(
        context, stack, *active,
        {call.user ? "user " + call.user_name() + " has cancelled it" : "it was cancelled"});
    command.transition->stops_jobs = stops_jobs;
    return command;
  };
  CO_TRY(const Command command, co_await writer.propose(build));
  co_return co_await call.reply_json(200, JsonObject{{"ID", command.transition->id}});
}

// ---- Atomic deployments whose client writes the services

// Authorizes the removal of the listed services, and returns those that the leader is to remove. Returns none
// while a manager that would ignore them can become the leader.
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
  if (!check_managers_support(writer.store(), "pruning after a deployment", kRelease12)) accepted.clear();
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
  CO_TRYV(co_await writer.propose([&transition](const control::Context& context) -> Result<Command> {
    TRYV(control::check_history_is_kept(context.store));
    if (const StackDeployment* active = control::find_active_deployment(context.store, transition.stack);
        active && active->has_plan())
      TRYV(control::check_stack_is_idle(context.store, transition.stack));
    Command command;
    command.time = context.now;
    command.transition = transition;
    return command;
  }));
  co_return Result<>{};
}

void add_deployment_routes(Api& api) {
  const Permission deploy{Access::kDeploy, Subject::kStack};
  api.route("POST", "/panal/stacks/{}/deploy", deploy, handle_stack_deploy);
  api.route("GET", "/panal/stacks/{}/deployments", {Access::kRead, Subject::kStack}, handle_list_deployments);
  api.route("POST", "/panal/stacks/{}/cancel", deploy, handle_cancel_deployment);
  api.route("POST", "/panal/stacks/{}/preview", deploy, handle_stack_preview);
  api.route("POST", "/panal/stacks/{}/deployments/{}", deploy, handle_atomic_transition);
}

}  // namespace panal
