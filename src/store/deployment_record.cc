#include "store/deployment_record.h"

#include <algorithm>

#include "store/home_record.h"
#include "store/spec_merge.h"
#include "store/stack_revisions.h"

namespace panal {

static constexpr size_t kMaxDeploymentWarnings = 100;

static void set_deployment_state(StackDeployment& deployment, DeploymentState state, WallTime time) {
  if (std::exchange(deployment.state, state) != state) deployment.state_changed = time;
  if (deployment.is_active()) return;
  deployment.plan.steps.clear();
  if (deployment.undo) deployment.undo->steps.clear();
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
                       .plan = transition.plan,
                       .result = transition.result};
  const StackDeployment* active = history.active_deployment();
  if (active && (active->has_plan() || next.has_plan())) return;
  if (next.has_plan() && transition.predecessor != history.last_deployment_id()) return;
  if (next.has_plan() && !history.queue.empty()) {
    if (history.queue.front().id != next.id) return;
    history.queue.erase(history.queue.begin());
  }

  if (active) {
    // Its base is the last revision known to work.
    next.base_revision = active->base_revision;
    next.started = active->started;
    set_deployment_state(history.deployments.back(), DeploymentState::kSuperseded, command.time);
  } else {
    if (!next.plan.restored_revision) forget_removed_stack(history);
    if (transition.project) record_project_start(history, *transition.project, command.time);
    next.base_revision = history.latest();
  }
  if (history.deployments.size() >= kKeptDeployments) history.deployments.erase(history.deployments.begin());
  history.deployments.push_back(std::move(next));
}

// Earlier revisions may share the spec, so it keeps its dependencies on their services that the file lacks.
static void replace_dependencies(const StackHistory& history, const DeploymentPlan& plan,
                                 RecordedSpec& current, std::vector<StepDependency> declared) {
  for (const StepDependency& earlier : std::exchange(current.dependencies, std::move(declared))) {
    const auto is_named = [&earlier](const RecordedSpec& other) {
      return other.spec.name == earlier.service;
    };
    if (std::ranges::count(current.dependencies, earlier.service, &StepDependency::service) == 0 &&
        std::ranges::none_of(plan.steps, is_named, &DeploymentStep::service) &&
        std::ranges::any_of(history.specs, is_named))
      current.dependencies.push_back(earlier);
  }
}

static void mark_steps_applied(StackHistory& history, DeploymentPlan& plan, uint64_t& applied, size_t count) {
  // All managers must record the same, and one before 0.18.0 records no dependencies.
  const bool records_dependencies = history.deployments.back().result != DeploymentResult::kNone;
  while (applied < std::min(count, plan.steps.size())) {
    RecordedSpec written = std::exchange(plan.steps[applied].service, {});
    plan.steps[applied++].service.spec.name = written.spec.name;
    if (RecordedSpec* current = history.find_current(written.spec.name); current && records_dependencies)
      replace_dependencies(history, plan, *current, std::move(written.dependencies));
  }
}

static void add_warnings(StackDeployment& deployment, const DeploymentTransition& transition) {
  for (const std::string& warning : transition.warnings)
    if (deployment.warnings.size() < kMaxDeploymentWarnings) deployment.warnings.push_back(warning);
}

static void record_result(StackDeployment& deployment, const DeploymentTransition& transition) {
  if (transition.deadline != WallTime{}) deployment.deadline = transition.deadline;
  if (transition.result <= DeploymentResult::kOpen || deployment.result != DeploymentResult::kOpen) return;
  deployment.result = transition.result;
  deployment.undo_error = transition.undo_error;
  deployment.acknowledgment = Acknowledgment::kNone;
  if (deployment.failure.message.empty()) deployment.failure = transition.failure;
}

void change_queue(StackHistory& history, const Command& command) {
  std::vector<QueuedDeployment>& queue = history.queue;
  const QueueChange& change = *command.queue_change;
  const auto place = std::ranges::find(queue, change.id, &QueuedDeployment::id);
  if (!change.is_removal && place == queue.end() && queue.size() < kMaxQueuedDeployments)
    queue.push_back({change.id, command.author.user, command.time});
  else if (change.is_removal && place != queue.end())
    if (const auto next = queue.erase(place); next == queue.begin() && next != queue.end())
      next->time = command.time;
}

void advance_deployment(StackHistory& history, const Command& command) {
  using enum DeploymentState;
  const DeploymentTransition& transition = *command.transition;
  const bool is_acknowledgment = transition.acknowledgment != Acknowledgment::kNone;
  if (transition.state == kSending && !is_acknowledgment) return record_new_deployment(history, command);
  // A client that writes the services may have used its ID before.
  const auto found = std::ranges::find(history.deployments.rbegin(), history.deployments.rend(),
                                       transition.id, &StackDeployment::id);
  if (found == history.deployments.rend() || found->mode != transition.mode) return;
  StackDeployment& deployment = *found;
  if (is_acknowledgment) {
    deployment.acknowledgment = std::max(deployment.acknowledgment, transition.acknowledgment);
    return;
  }
  if (!deployment.is_active()) {
    if (deployment.result != DeploymentResult::kOpen || transition.state != deployment.state) return;
    add_warnings(deployment, transition);
    return record_result(deployment, transition);
  }
  if (transition.state < deployment.state) return;
  if (transition.state == kFailed &&
      interrupt_home_prune(deployment, transition.failure.message, command.time))
    return;

  if (deployment.has_plan() && deployment.state == kSending) deployment.plan = transition.plan;
  if (transition.undo) {
    deployment.undo = transition.undo;
    deployment.undone_steps = 0;
  }
  if (!transition.already_down.empty()) deployment.already_down = transition.already_down;
  mark_steps_applied(history, deployment.plan, deployment.applied_steps, transition.applied_steps);
  if (deployment.undo)
    mark_steps_applied(history, *deployment.undo, deployment.undone_steps, transition.undone_steps);
  if (transition.state > deployment.state && !transition.failure.message.empty())
    deployment.failure = transition.failure;
  if (transition.failure.output) deployment.failure.output = transition.failure.output;
  deployment.stops_jobs |= transition.stops_jobs;
  add_warnings(deployment, transition);
  record_result(deployment, transition);
  if (transition.home) record_home_progress(history, *transition.home);
  set_deployment_state(deployment, transition.state, command.time);
  if (!deployment.is_active()) conclude_home_progress(history, deployment);

  if (transition.state == kWatching || transition.state == kSucceeded || transition.state == kApplied) return;
  // What others write once the undo's plan is made stays.
  if (!deployment.undo || transition.undo)
    for (Revision& revision : history.revisions)
      revision.is_undone |=
          revision.number > deployment.base_revision && revision.cause != RevisionCause::kRollback;
  // The swarm's rollback of a service may have left nothing for the undo to write.
  if (deployment.undo && deployment.result == DeploymentResult::kRestored && !history.revisions.empty())
    history.revisions.back().is_undone = false;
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

void supersede_removed_deployment(StackHistory& history, WallTime time) {
  if (!history.active_deployment()) return;
  StackDeployment& deployment = history.deployments.back();
  deployment.failure = {"another request has removed the stack's services"};
  set_deployment_state(deployment, DeploymentState::kSuperseded, time);
  conclude_home_progress(history, deployment);
}

void note_write_in_deployment(StackHistory& history, const std::string& name, const Service* service,
                              const Revision& revision, WallTime time) {
  using enum DeploymentState;
  if (history.deployments.empty() || revision.cause == RevisionCause::kServiceRollback) return;
  StackDeployment& deployment = history.deployments.back();
  if (deployment.has_plan()) {
    if (!deployment.is_active() || deployment.id == revision.deployment) return;
    const bool removes_stack = !service && history.count_services(history.latest()) == 1;
    if (!removes_stack) return record_concurrent_edit(history, name, service, revision.user);
    return supersede_removed_deployment(history, time);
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
