#include "cli/compose/swarm/deployer.h"

#include <algorithm>

#include "base/text.h"
#include "cli/compose/swarm/displacement.h"
#include "cli/compose/swarm/leader_progress.h"
#include "cli/compose/swarm/service_images.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/compose/swarm/single_writes.h"
#include "cli/compose/swarm/stack_snapshot.h"
#include "compose/stack/host_ips.h"
#include "compose/stack/stack.h"

namespace panal::compose {

// Fails unless the daemon is a manager and a swarm can run the file. It warns about the options that a
// deployment ignores.
static Result<> check_deployable(const Context& ctx, const Project& project, const DeployOptions& options) {
  TRY(const client::LocalNodeInfo node, ctx.client.swarm().local_node());
  if (!node.is_manager)
    return fail(Code::kUnavailable,
                "this node is not a swarm manager. Use \"swarm init\" or \"swarm join\" to connect this "
                "node to swarm and try again");
  const std::vector<std::string> rejected = rejected_stack_fields(project);
  if (!rejected.empty())
    return fail(Code::kUnsupported, "the Compose file uses options that swarm services do not support:\n  " +
                                        join(rejected, "\n  "));
  if (has_host_ips(project)) TRYV(client::check_loopback_ports_supported(ctx.client));
  const std::vector<std::string> ignored = ignored_stack_fields(project);
  if (!ignored.empty())
    options.warn("Ignoring options that do not apply to swarm services: " + join(ignored, ", "));
  for (const std::string& warning : unsupported_stack_field_warnings(project)) options.warn(warning);
  return {};
}

static Context with_deployment_header(Context ctx) {
  ctx.client = with_new_deployment_id(ctx.client.intercepted(nullptr));
  return ctx;
}

static bool has_removals(const StackSteps& steps) {
  return std::ranges::any_of(steps, &StackStep::is_removal);
}

static Result<Plan> preview_project(const Context& ctx, const Project& project, const DeployOptions& options,
                                    StackSteps& steps) {
  Context dry_run = with_deployment_header(ctx);
  dry_run.dry_run = true;
  TRY(ProjectSteps made, read_stack_steps(dry_run, project, options));
  steps = std::move(made.steps);
  TRY(const auto deployments, client::StackApi(dry_run.client, project.name).deployments());
  const Sender sender = deployments && fits_one_request(steps) ? Sender::kLeader : Sender::kClient;
  TRY(Plan plan, preview_steps(dry_run.client, project.name, steps, options, sender));
  if (options.atomic != Atomic::kNo && has_removals(steps) && check_nothing_is_rejected(plan))
    TRYV(mark_displaced_services(dry_run, project.name, steps, sender));
  return plan;
}

Result<Plan> preview_deployment(const Context& ctx, const Project& project, const DeployOptions& options) {
  TRYV(check_deployable(ctx, project, options));
  StackSteps steps;
  return preview_project(ctx, project, options, steps);
}

// For `compose --dry-run`, which prints the lines of a real deployment.
static Result<> report_dry_run(const Context& ctx, const Project& project, const DeployOptions& options) {
  StackSteps steps;
  TRY(const Plan plan, preview_project(ctx, project, options, steps));
  TRYV(check_nothing_is_rejected(plan));
  for (size_t i = 0; i < steps.size(); ++i) {
    if (steps[i].kind == StepKind::kService || plan[i].action != PlannedChange::Action::kKeep)
      options.report(steps[i].describe());
    if (!plan[i].obstacle.empty())
      options.warn("service " + plan[i].name + " cannot run: " + plan[i].obstacle);
  }
  return {};
}

static std::vector<std::string> deployed_names(const Project& project, const DeployOptions& options) {
  std::vector<std::string> names = options.steps.selected_services(project);
  for (std::string& name : names) name = scoped_name(project.name, name);
  return names;
}

// The client keeps its place meanwhile, so that no later deployment overtakes it.
static Result<Outcome> send_in_parts(const Context& ctx, const Project& project, Turn& turn, StackSteps steps,
                                     DeployOptions options) {
  const Context reader = with_deployment_header(ctx);
  if (!turn.ticket().empty())
    options.warn(
        "The stack is too large for one request, so this command sends its parts, and must not be "
        "interrupted");
  if (options.atomic == Atomic::kIfLeaderWrites) {
    options.atomic = Atomic::kNo;
    for (StackStep& step : steps) step.goes_first = true;
  }
  const bool is_atomic = options.atomic != Atomic::kNo;
  if (is_atomic && options.timeout > 0s)
    return fail(Code::kUnsupported, "--timeout does not apply to an atomic deployment that is sent in parts");
  if (is_atomic) TRYV(mark_displaced_services(reader, project.name, steps, Sender::kClient));
  TRY(const Outcome outcome, deploy_with_single_writes(ctx.client, project.name, steps, options));
  if (is_atomic || outcome.exit_code != 0 || options.wait == WaitMode::kNo || turn.ticket().empty())
    return outcome;

  TRY(const bool has_turn, turn.renew());
  if (!has_turn) return fail(Code::kConflict, "another deployment has begun before this one was verified");
  return deploy_through_leader(reader.client, project.name, turn, {.kept = deployed_names(project, options)},
                               options);
}

// The steps depend on the stack's current objects, so they are made at the deployment's turn.
static Result<Outcome> send_stack(const Context& ctx, const Project& project, const DeployOptions& options) {
  const Context reader = with_deployment_header(ctx);
  Turn turn(reader.client, project.name, options);
  TRYV(turn.wait());
  TRY(ProjectSteps made, read_stack_steps(reader, project, options));
  TRY(const bool has_turn, turn.renew());
  if (!has_turn)
    return fail(Code::kConflict, "nothing was changed, because a later deployment has taken the turn");
  if (turn.ticket().empty() || !fits_one_request(made.steps))
    return send_in_parts(ctx, project, turn, std::move(made.steps), options);
  if (options.atomic != Atomic::kNo && has_removals(made.steps))
    TRYV(mark_displaced_services(reader, project.name, made.steps, Sender::kLeader));
  return deploy_through_leader(reader.client, project.name, turn, made, options);
}

// Without a result from the leader, the client judges the services that it has deployed or that were
// restored. Another service of the stack may still show the result of an earlier deployment.
static Result<int> judge_in_client(const client::Client& client, const Project& project, int exit_code,
                                   const DeployOptions& options) {
  const std::vector<std::string> names = deployed_names(project, options);
  const std::set<std::string> deployed(names.begin(), names.end());
  if (exit_code != 0 && options.atomic != Atomic::kNo) {
    TRY(const int restored,
        wait_for_stack(client, project.name, options.steps.prune ? nullptr : &deployed,
                       {.rules = cli::WaitRules::kStrict, .expects_rollback = true}, options));
    return restored == 0 ? exit_code : 1;
  }
  if (exit_code != 0 || options.wait == WaitMode::kNo) return exit_code;
  const cli::WaitGoal goal = options.ignores_ports ? cli::WaitGoal::kStable : cli::WaitGoal::kServing;
  if (options.wait == WaitMode::kCompose)
    return to_exit_code(wait_in_deployment(client, project.name, names, goal, options), options);
  return wait_for_stack(client, project.name, &deployed, {.rules = cli::WaitRules::kStrict, .goal = goal},
                        options);
}

Result<int> deploy_stack(const Context& ctx, const Project& project, const DeployOptions& options) {
  TRYV(check_deployable(ctx, project, options));
  ServiceImages images(ctx, project, options);
  for (const std::string& service : options.steps.selected_services(project)) {
    const bool is_kept = options.steps.recreate_policy(service) == RecreatePolicy::kNever &&
                         ctx.client.services().inspect(scoped_name(project.name, service));
    if (!is_kept) TRYV(images.prepare(service));
  }
  if (ctx.dry_run) {
    TRYV(report_dry_run(ctx, project, options));
    return 0;
  }
  TRY(const Outcome outcome, send_stack(ctx, project, options));
  return outcome.is_judged ? outcome.exit_code
                           : judge_in_client(ctx.client, project, outcome.exit_code, options);
}

}  // namespace panal::compose
