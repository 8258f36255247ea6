#include "cli/compose/swarm/deployer.h"

#include <algorithm>

#include "cli/compose/swarm/displacement.h"
#include "cli/compose/swarm/leader_progress.h"
#include "cli/compose/swarm/outcome.h"
#include "cli/compose/swarm/service_images.h"
#include "cli/compose/swarm/service_wait.h"
#include "cli/compose/swarm/single_writes.h"
#include "cli/service/progress.h"
#include "compose/stack/stack.h"

namespace panal::compose {

// Without the header, the daemon would take the lists for the start of `docker stack deploy`.
static Context with_deployment_header(Context ctx) {
  ctx.client = ctx.client.intercepted(nullptr).with_header(kDeploymentHeader, new_deployment_id());
  return ctx;
}

static bool has_removals(const StackSteps& steps) {
  return std::ranges::any_of(steps, &StackStep::is_removal);
}

static Result<Plan> preview_project(const Context& ctx, const Project& project, const DeployOptions& options,
                                    StackSteps& steps) {
  Context dry_run = with_deployment_header(ctx);
  dry_run.dry_run = true;
  TRY(steps, make_stack_steps(dry_run, project, options));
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

// The steps depend on the stack's current objects, so they are made again if another deployment comes first.
static Result<> send_stack(const Context& ctx, const Project& project, const DeployOptions& options) {
  const Context reader = with_deployment_header(ctx);
  for (;;) {
    TRY(const auto predecessor, wait_for_turn(reader.client, project.name, options.report));
    TRY(StackSteps steps, make_stack_steps(reader, project, options));
    const Sender sender = predecessor && fits_one_request(steps) ? Sender::kLeader : Sender::kClient;
    if (predecessor && sender == Sender::kClient)
      options.warn(
          "The stack is too large for one request, so this command sends its parts, and must not be "
          "interrupted");
    if (options.atomic != Atomic::kNo && (sender == Sender::kClient || has_removals(steps)))
      TRYV(mark_displaced_services(reader, project.name, steps, sender));
    if (sender == Sender::kClient) return deploy_with_single_writes(ctx.client, project.name, steps, options);
    TRY(const bool is_sent, deploy_through_leader(reader.client, project.name, *predecessor, steps, options));
    if (is_sent) return {};
  }
}

static Result<> deploy_and_wait(const Context& ctx, const Project& project, const DeployOptions& options) {
  TRYV(check_deployable(ctx, project, options));
  ServiceImages images(ctx, project, options);
  std::vector<std::string> names;
  for (const std::string& service : deployed_services(project, options)) {
    names.push_back(scoped_name(project.name, service));
    const bool is_kept = options.recreate.contains(service) &&
                         options.recreate.at(service) == RecreatePolicy::kNever &&
                         ctx.client.services().inspect(names.back());
    if (!is_kept) TRYV(images.prepare(service));
  }
  if (ctx.dry_run) return report_dry_run(ctx, project, options);
  TRYV(send_stack(ctx, project, options));
  if (!options.wait) return {};
  return wait_in_deployment(ctx.client, project.name, names,
                            options.wait_for_ports ? cli::WaitGoal::kServing : cli::WaitGoal::kStable,
                            options);
}

Result<int> deploy_stack(const Context& ctx, const Project& project, const DeployOptions& options) {
  const Result<> deployed = deploy_and_wait(ctx, project, options);
  if (deployed) return 0;
  if (!deployed.error().is(kUpdateRolledBack)) return fail(deployed.error());
  options.warn(deployed.error().message);
  return cli::kRolledBackExitCode;
}

}  // namespace panal::compose
