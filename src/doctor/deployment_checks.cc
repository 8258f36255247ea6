#include "doctor/deployment_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/shell_words.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/progress.h"
#include "swarm/stacks/steps.h"
#include "swarm/verdict/container_verdict.h"

namespace panal {

static constexpr std::chrono::minutes kOverdueDeploymentAge(15);

// Returns null if a later deployment has succeeded, or if a person has dismissed the failure.
static const StackDeployment* find_failed_deployment(const StackHistory& history) {
  using enum DeploymentResult;
  for (const StackDeployment& deployment : std::views::reverse(history.deployments)) {
    if (deployment.result == kSucceeded || deployment.state == DeploymentState::kSucceeded ||
        deployment.acknowledgment == Acknowledgment::kDismissed)
      return nullptr;
    if (deployment.result == kRestored || deployment.result == kFailed || stacks::is_undo_stuck(deployment))
      return &deployment;
  }
  return nullptr;
}

static bool is_after_turn(const Revision& revision, const StackDeployment& deployment) {
  return revision.time > deployment.state_changed;
}

static bool was_stack_removed(const StackHistory& history, const StackDeployment& failed) {
  const bool has_left_no_service =
      failed.base_revision == 0 &&
      (failed.state == DeploymentState::kRolledBack || failed.applied_steps == 0);
  if (has_left_no_service)
    return !history.has_services() && !history.revisions.empty() &&
           is_after_turn(history.revisions.back(), failed);
  // A stack that is deployed again after its removal starts a new history.
  return !history.has_services() || is_after_turn(history.revisions.front(), failed);
}

static bool was_anything_undone(const StackHistory& history, const StackDeployment& failed) {
  const auto is_service_rollback = [&failed](const Revision& revision) {
    return revision.cause == RevisionCause::kServiceRollback && revision.deployment == failed.id;
  };
  const bool has_kept_writes =
      failed.state == DeploymentState::kApplied || failed.state == DeploymentState::kStopped;
  return failed.result == DeploymentResult::kRestored || !has_kept_writes || failed.undo ||
         std::ranges::any_of(history.revisions, is_service_rollback);
}

// Whether the stack has become what the deployment asked for. A failed rollback may have returned a service
// to its newer version, which leaves no record.
static bool is_fully_applied(const Store& store, const StackHistory& history, const StackDeployment& failed) {
  const auto exists = [&store](const std::string& id) { return store.service(id) != nullptr; };
  return failed.state == DeploymentState::kApplied && !failed.plan.restored_revision &&
         !was_anything_undone(history, failed) && std::ranges::none_of(failed.plan.pruned, exists) &&
         std::ranges::none_of(failed.plan.displaced, exists);
}

// Whether a user has asked for the revision as a whole, and it is not part of a deployment that is open or
// undone.
static bool is_settled_release(const StackHistory& history, const Revision& revision) {
  const StackDeployment* deployment = history.find_deployment(revision.deployment);
  if (deployment && (deployment->is_open() || deployment->state == DeploymentState::kRolledBack))
    return false;
  return revision.cause == RevisionCause::kDeploy || revision.cause == RevisionCause::kRollback;
}

// Whether the stack has worked with all of the failed deployment, or with a later release. Any revision from
// then on counts, so that the next change does not bring the problem back.
static bool has_stack_recovered(const Store& store, const StackHistory& history,
                                const StackDeployment& failed) {
  // The leader observes only the swarm services, so `has_worked` says nothing about the containers at home.
  if (history.home && !stacks::find_stack_service(store, history.meta.id, failed.failure.service))
    return false;

  bool is_wanted = is_fully_applied(store, history, failed), has_worked = false;
  uint64_t previous = 0;
  for (const Revision& revision : history.revisions) {
    // The revisions that the history has dropped may have included a release.
    const bool follows_gap = revision.number != std::exchange(previous, revision.number) + 1;
    if (!is_after_turn(revision, failed)) {
      has_worked = is_wanted && revision.has_worked;
      continue;
    }
    is_wanted |= follows_gap || (revision.deployment != failed.id && is_settled_release(history, revision));
    has_worked |= is_wanted && revision.has_worked;
  }
  return has_worked;
}

static bool is_project(const StackHistory& history) { return history.home || history.is_swarm_project; }

static std::string name_deployment(const StackHistory& history, const StackDeployment& deployment) {
  return fmt::format("The {} of the {} {}", deployment.plan.restored_revision ? "rollback" : "deployment",
                     is_project(history) ? "project" : "stack", history.meta.id);
}

// The service's own problem raises the only alert. A paused update and a closed port have no subject, because
// they do not explain the failures of routes.
static void attribute_to_failed_service(const Service& service, const DoctorReport& report,
                                        Problem& problem) {
  const ProblemSubject subject = ProblemSubject::service(service.meta.id);
  problem.caused_by = {subject};
  const auto is_of_service = [&service](const Problem& other) {
    return other.object == "service/" + service.spec.name && other.alerting == Alerting::kNormal;
  };
  if (std::ranges::count(report.problems, subject, &Problem::subject) == 0 &&
      std::ranges::any_of(report.problems, is_of_service))
    problem.alerting = Alerting::kExplained;
}

static void check_failed_deployment(const Store& store, const StackHistory& history, DoctorReport& report) {
  const StackDeployment* failed = find_failed_deployment(history);
  if (!failed || was_stack_removed(history, *failed) || has_stack_recovered(store, history, *failed)) return;

  const std::string& stack = history.meta.id;
  Problem problem{
      .kind = ProblemKind::kDeploymentFailed,
      .message = fmt::format(
          "{} has failed{}: {}.", name_deployment(history, *failed),
          failed->is_atomic() && failed->result == DeploymentResult::kRestored ? " and was rolled back" : "",
          failed->failure.message),
      .fix = is_project(history) ? "Fix the cause, and run `panal deploy` again. To leave the project as it "
                                   "is, dismiss the failure."
                                 : "Fix the cause, and deploy the stack again. To leave the stack as it is, "
                                   "dismiss the failure.",
      .commands = {"panal stack dismiss " + shell_quote(stack)},
      .object = "stack/" + stack,
      .since = failed->state_changed};
  if (const std::string error = stacks::describe_undo_error(*failed); !error.empty())
    problem.message += fmt::format(" Its undo is incomplete: {}.", error);
  const HomeRun* undo = failed->undo ? failed->home.find_run(HomeAction::kRestore) : nullptr;
  const bool has_data_stayed = undo && undo->data.without_data.size() + undo->data.staying.size() > 0;
  if (has_data_stayed && failed->result == DeploymentResult::kFailed) {
    problem.fix =
        "Return to the earlier release with its data, or deploy a release that works on the present data.";
    problem.commands.insert(problem.commands.begin(), fmt::format("panal stack rollback --data {} {}",
                                                                  shell_quote(stack), failed->base_revision));
  }
  if (const Service* service = stacks::find_stack_service(store, stack, failed->failure.service);
      service && !was_anything_undone(history, *failed))
    attribute_to_failed_service(*service, report, problem);
  if (const HomeService* service = stacks::find_home_service(history, failed->failure.service);
      service && history.home && !was_anything_undone(history, *failed))
    if (const Node* node = stacks::find_home_node(store, *history.home))
      problem.caused_by = {container_subject(node->meta.id, stack + "/" + service->name)};
  (failed->acknowledgment == Acknowledgment::kReceived ? report.hints : report.problems)
      .push_back(std::move(problem));
}

static void check_overdue_deployment(const Store& store, const StackHistory& history, WallTime now,
                                     DoctorReport& report) {
  const std::string& stack = history.meta.id;
  const StackDeployment* open = stacks::find_cancellable_deployment(store, stack);
  if (!open || open->acknowledgment == Acknowledgment::kDismissed ||
      now - open->started < kOverdueDeploymentAge)
    return;

  const Service* job = stacks::find_awaited_job(store, history, *open);
  const std::string job_name = job ? job->spec.name : stacks::find_running_home_job(history, *open);
  const bool needs_force = !job_name.empty() && open->is_atomic();
  Problem problem{
      .kind = ProblemKind::kDeploymentOverdue,
      .message = fmt::format("{} has not finished after {} minutes{}.{}", name_deployment(history, *open),
                             kOverdueDeploymentAge.count(),
                             job_name.empty() ? "" : ": it waits for the job " + job_name,
                             open->is_active() ? " Later deployments and rollbacks wait for it." : ""),
      .fix = fmt::format(
          "If it only needs more time, run `panal stack dismiss {}`. Otherwise, {} can cancel it.{}",
          shell_quote(stack), open->user.empty() ? "an admin" : "the user " + open->user + " or an admin",
          needs_force ? " That needs --force, because the rollback may interrupt the job." : ""),
      .commands = {job ? "panal service logs --tail 20 " + shell_quote(job->spec.name)
                       : "panal stack ps --no-trunc " + shell_quote(stack),
                   fmt::format("panal stack cancel {}{}", needs_force ? "--force " : "", shell_quote(stack))},
      .object = "stack/" + stack,
      .since = open->started};
  if (const HomeService* at_home = job ? nullptr : stacks::find_home_service(history, job_name);
      at_home && history.home)
    problem.fix += fmt::format(" On {}, `panal compose -p {} logs {}` shows the job's output.",
                               history.home->hostname, shell_quote(stack), shell_quote(at_home->name));
  report.problems.push_back(std::move(problem));
}

void check_deployments(const Store& store, WallTime now, DoctorReport& report) {
  for (const auto& [stack, history] : store.stacks) {
    check_failed_deployment(store, history, report);
    check_overdue_deployment(store, history, now, report);
  }
}

}  // namespace panal
