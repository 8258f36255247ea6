#include "store/deployment_record.h"

#include <algorithm>

#include "store/spec_merge.h"
#include "store/stack_revisions.h"

namespace panal {

static constexpr size_t kMaxDeploymentWarnings = 100;

static void set_deployment_state(StackDeployment& deployment, DeploymentState state, WallTime time) {
  if (std::exchange(deployment.state, state) != state) deployment.state_changed = time;
  if (deployment.is_active()) return;
  deployment.plan.steps.clear();
  deployment.edits.clear();
}

static void record_new_deployment(StackHistory& history, const Command& command) {
  const DeploymentTransition& transition = *command.transition;
  StackDeployment next{.id = transition.id,
                       .mode = transition.mode,
                       .user = command.author.user,
                       .started = command.time,
                       .last_request = command.time,
                       .state_changed = command.time,
                       .plan = transition.plan};
  const StackDeployment* active = history.active_deployment();
  if (active && (active->has_plan() || next.has_plan())) return;
  if (next.has_plan() && transition.predecessor != history.last_deployment_id()) return;

  if (active) {
    // Its base is the last revision known to work.
    next.base_revision = active->base_revision;
    next.started = active->started;
    set_deployment_state(history.deployments.back(), DeploymentState::kSuperseded, command.time);
  } else {
    forget_removed_stack(history);
    next.base_revision = history.latest();
  }
  if (history.deployments.size() >= kKeptDeployments) history.deployments.erase(history.deployments.begin());
  history.deployments.push_back(std::move(next));
}

static void mark_steps_applied(StackDeployment& deployment, size_t count) {
  while (deployment.applied_steps < std::min(count, deployment.plan.steps.size())) {
    RecordedSpec& service = deployment.plan.steps[deployment.applied_steps++].service;
    service.spec.name = std::exchange(service, {}).spec.name;
  }
}

void advance_deployment(StackHistory& history, const Command& command) {
  using enum DeploymentState;
  const DeploymentTransition& transition = *command.transition;
  if (transition.state == kSending) return record_new_deployment(history, command);
  if (!history.active_deployment()) return;
  StackDeployment& deployment = history.deployments.back();
  if (deployment.id != transition.id || deployment.mode != transition.mode ||
      transition.state < deployment.state)
    return;

  if (deployment.has_plan() && deployment.state == kSending) deployment.plan = transition.plan;
  mark_steps_applied(deployment, transition.applied_steps);
  if (transition.state > deployment.state && !transition.failure.message.empty())
    deployment.failure = transition.failure;
  if (transition.failure.output) deployment.failure.output = transition.failure.output;
  deployment.stops_jobs |= transition.stops_jobs;
  for (const std::string& warning : transition.warnings)
    if (deployment.warnings.size() < kMaxDeploymentWarnings) deployment.warnings.push_back(warning);
  set_deployment_state(deployment, transition.state, command.time);

  if (transition.state == kWatching || transition.state == kSucceeded || transition.state == kApplied) return;
  for (Revision& revision : history.revisions)
    revision.is_undone |=
        revision.number > deployment.base_revision && revision.cause != RevisionCause::kRollback;
  if (transition.state == kRolledBack)
    deployment.base_revision = command.author.restored_revision.value_or(0);
}

static void record_concurrent_edit(StackHistory& history, const std::string& name, const Service* service,
                                   const std::string& user) {
  StackDeployment& deployment = history.deployments.back();
  const RecordedSpec* before = history.specs_of(history.latest())[name];
  const RecordedSpec* base = history.specs_of(deployment.base_revision)[name];
  const auto [entry, is_first] = deployment.edits.try_emplace(name);
  ConcurrentEdit& edit = entry->second;
  if (is_first && base) edit.service = *base;
  if (std::ranges::count(edit.users, user) == 0) edit.users.push_back(user);

  if (!service) {
    edit.service.reset();
  } else if (!before) {
    edit.service = {service->spec, service->registry_auth};
  } else if (edit.service) {
    edit.service->spec = merge_spec_change(before->spec, service->spec, edit.service->spec);
    // Credentials belong to their image's registry.
    if (before->spec.task.container.image != service->spec.task.container.image)
      edit.service->registry_auth = service->registry_auth;
  }
}

void note_write_in_deployment(StackHistory& history, const std::string& name, const Service* service,
                              const Revision& revision, WallTime time) {
  using enum DeploymentState;
  if (history.deployments.empty() || revision.cause == RevisionCause::kServiceRollback) return;
  StackDeployment& deployment = history.deployments.back();
  if (deployment.has_plan()) {
    if (!deployment.is_active() || deployment.id == revision.deployment) return;
    const bool removes_stack = !service && history.specs_of(history.latest()).size() == 1;
    if (!removes_stack) return record_concurrent_edit(history, name, service, revision.user);
    deployment.failure = {"another request has removed the stack's services"};
    return set_deployment_state(deployment, kSuperseded, time);
  }

  if (revision.cause == RevisionCause::kFollowTag) return;
  if (deployment.id != revision.deployment) {
    if (deployment.is_active() || deployment.state == kRolledBack)
      set_deployment_state(deployment, kSuperseded, time);
    return;
  }
  deployment.last_request = time;
  // This request was under way while the leader rolled back, so the leader must do that again.
  if (deployment.state == kRolledBack) set_deployment_state(deployment, kFailed, time);
}

}  // namespace panal
