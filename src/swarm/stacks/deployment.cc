#include "swarm/stacks/deployment.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "store/stack_recorder.h"
#include "swarm/control/lookup.h"
#include "swarm/control/services.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/undo.h"

namespace panal::stacks {

const StackDeployment* find_active_deployment(const Store& store, const std::string& stack) {
  const auto history = store.stacks.find(stack);
  return history == store.stacks.end() ? nullptr : history->second.active_deployment();
}

Result<> check_stack_is_idle(const Store& store, const std::string& stack, const std::string& ticket) {
  const auto history = store.stacks.find(stack);
  if (history == store.stacks.end()) return {};
  const char* kind = history->second.home ? "project" : "stack";
  const auto by = [](const std::string& user) { return user.empty() ? "" : " by user " + user; };
  if (const StackDeployment* active = history->second.active_deployment())
    return fail(Code::kConflict,
                fmt::format("a deployment of {2} {0}{1} is in progress: wait for it; its user or an admin "
                            "can end it with: panal stack cancel {0}",
                            stack, by(active->user), kind));
  const std::vector<QueuedDeployment>& queue = history->second.queue;
  if (queue.empty() || queue.front().id == ticket) return {};
  return fail(Code::kConflict, fmt::format("a deployment of {} {}{} is in progress: wait for it", kind, stack,
                                           by(queue.front().user)));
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

Command begin_deployment(const Context& context, const std::string& stack, const DeploymentStart& start) {
  Command command =
      move_deployment(context, stack, {.id = start.id, .mode = start.mode}, DeploymentState::kSending);
  command.transition->predecessor = start.predecessor;
  command.transition->plan.restored_revision = start.restored_revision;
  command.transition->project = start.project;
  command.transition->result = DeploymentResult::kOpen;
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

const StackDeployment* find_cancellable_deployment(const Store& store, const std::string& stack) {
  const auto history = store.stacks.find(stack);
  if (history == store.stacks.end() || history->second.deployments.empty()) return nullptr;
  const StackDeployment& last = history->second.deployments.back();
  return last.is_active() || (last.is_open() && last.is_awaited()) ? &last : nullptr;
}

Result<Command> cancel_deployment(const Context& context, const std::string& stack,
                                  const StackDeployment& deployment, std::string reason, RunningJobs jobs) {
  if (!deployment.is_active()) {
    Command command = move_deployment(context, stack, deployment, deployment.state);
    command.transition->result = DeploymentResult::kFailed;
    command.transition->failure = {std::move(reason)};
    return command;
  }
  const bool is_home_restored =
      !deployment.current_plan().home || deployment.home.find_run(HomeAction::kRestore);
  if (deployment.undo && deployment.pending_steps().empty() && is_home_restored) {
    Command command = move_deployment(context, stack, deployment, DeploymentState::kRolledBack);
    command.author.restored_revision = deployment.undo->restored_revision;
    command.transition->result = DeploymentResult::kFailed;
    command.transition->undo_error = "they were not verified, because " + reason;
    return command;
  }
  if (const std::string job = name_running_job(context.store, context.store.stacks.at(stack), context.now);
      !job.empty() && deployment.is_atomic() && jobs == RunningJobs::kSpare)
    return fail(
        Code::kConflict,
        "the job " + job + " is running, and a rollback may interrupt it: wait for it, or add --force");
  Command command = fail_deployment(context, stack, deployment, {std::move(reason)});
  command.transition->stops_jobs = jobs == RunningJobs::kStop;
  // The undo does not wait for a first start.
  HomeProgress progress = deployment.home;
  for (auto& [name, verdict] : progress.verdicts) verdict.is_first_start = false;
  if (progress != deployment.home) command.transition->home = std::move(progress);
  return command;
}

// A failure stays a problem while later deployments are open.
static const StackDeployment* find_deployment_to_dismiss(const StackHistory& history) {
  for (const StackDeployment& deployment : std::views::reverse(history.deployments)) {
    if (deployment.result == DeploymentResult::kSucceeded ||
        deployment.acknowledgment == Acknowledgment::kDismissed)
      break;
    if (deployment.result == DeploymentResult::kFailed || deployment.result == DeploymentResult::kRestored)
      return &deployment;
  }
  return history.find_deployment(history.last_deployment_id());
}

Result<Command> acknowledge_deployment(const Context& context, const std::string& stack,
                                       const std::string& id, Acknowledgment acknowledgment) {
  const StackHistory history = stack_history(context.store, stack);
  const StackDeployment* deployment =
      id.empty() ? find_deployment_to_dismiss(history) : history.find_deployment(id);
  if (!deployment || deployment->result == DeploymentResult::kNone)
    return fail(Code::kNotFound, "stack " + stack + " has no deployment to dismiss");
  Command command = move_deployment(context, stack, *deployment, deployment->state);
  command.transition->acknowledgment = acknowledgment;
  return command;
}

Result<Command> deploy_secret(const Context& context, const std::string& stack, Kind kind,
                              control::SecretSpec spec) {
  const SecretObject* current = find_named_secret(context.store, kind, spec.name);
  if (!current) return control::create_secret(context, kind, spec);
  // To an update, no data means that the content stays.
  if (spec.data.empty())
    return control::invalid_argument(fmt::format("{} data must be larger than 0", name_of(kind)));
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
      control::update_secret(context, kind, current->meta.id, {current->meta.version, std::move(spec)});
  if (!command && is_immutable)
    command.error().message += "; to deploy different content, give it a new name in the Compose file";
  return command;
}

void hold_back_services(Command& command, const std::set<std::string>& names) {
  std::erase_if(command.changes, [&names](const Change& change) {
    return change.kind == Kind::kService && names.contains(std::get<Service>(*change.object).spec.name);
  });
}

Result<Command> hand_over_deployment(const Context& context, const std::string& stack, const std::string& id,
                                     DeploymentPlan plan) {
  TRYV(check_is_sending(context.store, stack, id));
  if (!plan.restored_revision) {
    std::set<std::string> judged(plan.judged.begin(), plan.judged.end());
    for (DeploymentStep& step : plan.steps) {
      step.service.spec = control::with_network_ids(context.store, std::move(step.service.spec));
      refer_to_current_versions(context.store, step.service.spec.task.container);
      judged.insert(step.service.spec.name);
    }
    plan.judged.assign(judged.begin(), judged.end());
  }
  Command command = move_deployment(context, stack, *find_active_deployment(context.store, stack),
                                    DeploymentState::kWatching);
  command.transition->plan = std::move(plan);
  return command;
}

}  // namespace panal::stacks
