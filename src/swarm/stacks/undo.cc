#include "swarm/stacks/undo.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "store/spec_merge.h"
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/policies.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/first_start.h"
#include "swarm/stacks/going_back.h"
#include "swarm/stacks/home.h"
#include "swarm/stacks/judge.h"
#include "swarm/stacks/undo_target.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/service_verdict.h"

namespace panal::stacks {

namespace {

// A rollback may remove the failed task with its log, which a waiting client and the leader read first.
constexpr Duration kFailureLogGrace = 1s, kFailureLogTimeout = 5s;
// A job's task may have started before its node reports that.
constexpr Duration kJobStartGrace = 30s;

class DeploymentUndo {
 public:
  DeploymentUndo(const Context& context, const StackHistory& history, const AuthorizeCommand& authorize)
      : context_(context),
        history_(history),
        deployment_(*history.active_deployment()),
        authorize_(authorize),
        base_(make_restore_target(history, deployment_.base_revision)),
        current_(make_restore_target(history, history.latest())) {}

  Command undo_all() {
    Result<Command> command = fail(Code::kNotFound, "the revision is no longer in the history");
    if (base_.revision == 0 || history_.find(base_.revision)) {
      command = begin(with_edits(working_target(), Edits::kMerged));
      if (!command) command = begin(with_edits(base_, Edits::kMerged));
      if (!command) command = begin(with_edits(base_, Edits::kOnlyScales));
    }
    if (!command) return fail_undo(context_, history_, command.error().message);
    stop_unfinished_jobs(*command);
    return std::move(*command);
  }

  // The service that has failed need not stay down while a job finishes.
  Command undo_failed_service() {
    const std::string& name = deployment_.failure.service;
    const RestoreTarget whole = with_edits(working_target(), Edits::kMerged);
    if (!whole.specs.contains(name) || !current_.specs.contains(name) ||
        is_job(whole.specs.at(name).spec.mode) ||
        history_.find(history_.latest())->cause == RevisionCause::kRollback ||
        is_same_in_history(whole.specs.at(name).spec, current_.specs.at(name).spec))
      return {};
    if (is_one_time_command(history_, whole.specs.at(name))) return {};
    RestoreTarget target{whole.revision, current_.specs, RestoreTarget::Versions::kKept};
    target.specs[name] = whole.specs.at(name);
    Result<Command> command = restore(target);
    return command ? std::move(*command) : Command();  // It may need the place of another service.
  }

 private:
  enum class Edits { kMerged, kOnlyScales };

  // A spec from before the base revision may have what the deployment's user is no longer granted.
  RestoreTarget working_target() const {
    RestoreTarget target = choose_undo_target(history_);
    for (auto& [name, recorded] : target.specs)
      if (recorded.first_revision != base_.specs.at(name).first_revision &&
          !may_write({deployment_.user}, recorded.spec))
        return base_;
    if (deployment_.user.empty() || target.revision == base_.revision) return target;
    Result<Command> volumes = restore_stack(context_, history_.meta.id, target);
    if (!volumes) return base_;
    std::erase_if(volumes->changes, [](const Change& change) { return change.kind != Kind::kVolume; });
    volumes->author.user = deployment_.user;
    return authorize_(*volumes) ? target : base_;
  }

  // A job with an unchanged spec would otherwise be retried beside the restored services.
  void stop_unfinished_jobs(Command& command) const {
    for (size_t i = 0; i < deployment_.applied_steps; ++i)
      for (const std::string& id :
           context_.store.indexes.services_by_name(deployment_.plan.steps[i].service.spec.name)) {
        Service job = *context_.store.service(id);
        if (!is_job(job.spec.mode) || has_schedule(job.spec) ||
            std::ranges::count(command.changes, id, &Change::id) > 0 ||
            judge_service(context_.store, job, {}, context_.now).workload.state == WorkloadState::kStopped)
          continue;
        change_spec(job, job.spec, SpecChange::kUpdate, context_.now);
        withhold_run(job);
        command.put(Kind::kService, std::move(job));
      }
  }

  bool may_write(const std::vector<std::string>& users, ServiceSpec& spec) const {
    const auto& ids = context_.store.indexes.services_by_name(spec.name);
    Service service = ids.empty() ? Service() : *context_.store.service(*ids.begin());
    for (const std::string& user : users) {
      service.spec = spec;
      Command command;
      command.author.user = user;
      command.put(Kind::kService, service);
      if (!authorize_(command)) return false;
      spec = std::get<Service>(*command.changes.front().object).spec;
    }
    return true;
  }

  RestoreTarget with_edits(RestoreTarget target, Edits edits) {
    warnings_.clear();
    target.versions = RestoreTarget::Versions::kRestoredEverywhere;
    for (const auto& [name, recorded] : target.specs)
      if (recorded.first_revision > target.revision)
        warnings_.push_back("service " + name + " keeps its spec of revision " +
                            std::to_string(recorded.first_revision));
    for (const auto& [name, edit] : deployment_.edits) {
      if (!edit.service) {
        if (target.specs.erase(name) > 0)
          warnings_.push_back("the rollback keeps another request's removal of service " + name);
        continue;
      }
      RecordedSpec merged = *edit.service;
      if (const auto restored = target.specs.find(name); restored != target.specs.end()) {
        const ServiceSpec& spec = restored->second.spec;
        merged.spec = merge_spec_change(base_.specs.at(name).spec, merged.spec, spec);
        if (merged.spec.task.container.image == spec.task.container.image)
          merged.registry_auth = restored->second.registry_auth;
        // Nobody has written a merged spec, so each of its authors must have the rights for all of it.
        const bool is_current =
            current_.specs.contains(name) && is_same_in_history(merged.spec, current_.specs.at(name).spec);
        if (!is_current && !((edits == Edits::kMerged || is_same_release(merged.spec, spec)) &&
                             may_write(edit.users, merged.spec))) {
          warnings_.push_back("the rollback also undoes another request's change of service " + name +
                              ", which does not fit the earlier spec");
          continue;
        }
      }
      warnings_.push_back("the rollback keeps another request's change of service " + name);
      target.specs[name] = std::move(merged);
    }
    for (auto& [name, recorded] : target.specs) {
      keep_rotated(Kind::kSecret, recorded.spec.task.container.secrets);
      keep_rotated(Kind::kConfig, recorded.spec.task.container.configs);
    }
    return target;
  }

  // Another request's new version has not reached a service from which the deployment had taken the
  // reference.
  void keep_rotated(Kind kind, std::vector<NamedReference>& references) const {
    const auto& stored = kind == Kind::kSecret ? context_.store.secrets : context_.store.configs;
    for (NamedReference& reference : references) {
      const auto current = control::find_secret(context_.store, kind, reference.name);
      if (current && stored.contains(reference.id) && (*current)->name == reference.name &&
          stack_of((*current)->labels) == history_.meta.id &&
          (*current)->meta.created > deployment_.started && deployment_.has_plan() &&
          std::ranges::count(history_.replaced_versions, (*current)->meta.id,
                             &ReplacedVersion::successor_id) == 0)
        reference.id = (*current)->meta.id;
    }
  }

  Result<Command> restore(const RestoreTarget& target) const {
    TRY(Command command, restore_stack(context_, history_.meta.id, target));
    TRYV(authorize_(command));
    if (deployment_.has_plan()) command.author.deployment = deployment_.id;
    command.transition =
        move_deployment(context_, history_.meta.id, deployment_, DeploymentState::kFailed).transition;
    return command;
  }

  // The undo is a single command if nothing remains to be verified, or if the deployment has no result. Its
  // client then judges the undo.
  Result<Command> begin(const RestoreTarget& target) const {
    TRY(Command command, restore(target));
    std::vector<std::string> warnings = warnings_;
    std::ranges::move(find_unpinned_image_warnings(command), std::back_inserter(warnings));
    const bool has_changed_home = !deployment_.home.runs.empty();
    const bool is_stack_empty = target.specs.empty() && !has_changed_home;
    if (is_stack_empty || deployment_.result == DeploymentResult::kNone) {
      command.transition->state = DeploymentState::kRolledBack;
      command.transition->result = DeploymentResult::kRestored;
    } else {
      command = move_deployment(context_, history_.meta.id, deployment_, DeploymentState::kFailed);
      TRY(command.transition->undo, plan_undo(target));
      if (has_changed_home) command.transition->undo->home.emplace();
    }
    command.transition->warnings = std::move(warnings);
    return command;
  }

  // The deployment may have broken a service that it has not changed, so all that it has written are judged.
  Result<DeploymentPlan> plan_undo(const RestoreTarget& target) const {
    TRY(DeploymentPlan plan, plan_going_back(context_, history_, target, Removals::kFirst));
    std::set<std::string> judged(plan.judged.begin(), plan.judged.end());
    for (const DeploymentStep& step : std::span(deployment_.plan.steps).first(deployment_.applied_steps))
      if (target.specs.contains(step.service.spec.name)) judged.insert(step.service.spec.name);
    plan.judged.assign(judged.begin(), judged.end());
    return plan;
  }

  const Context& context_;
  const StackHistory& history_;
  const StackDeployment& deployment_;
  const AuthorizeCommand& authorize_;
  const RestoreTarget base_, current_;
  std::vector<std::string> warnings_;  // about the last result of with_edits()
};

}  // namespace

const Service* find_running_job(const Store& store, const StackHistory& history, WallTime now) {
  const StackDeployment& deployment = *history.active_deployment();
  if (deployment.undo) return nullptr;
  const WallTime failed = deployment.state == DeploymentState::kFailed ? deployment.state_changed : now;
  const std::set<std::string> must_complete = find_awaited_completions(history);
  std::set<std::string> written;
  for (const auto& [name, recorded] : history.specs_of(history.latest()))
    if (recorded->first_revision > deployment.base_revision) written.insert(name);
  for (size_t i = 0; i < deployment.applied_steps; ++i)
    written.insert(deployment.plan.steps[i].service.spec.name);

  for (const std::string& service_id : store.indexes.services_by_stack(history.meta.id)) {
    const Service& service = *store.service(service_id);
    if (!written.contains(service.spec.name) || choose_goal(store, service, must_complete) != Goal::kFinish)
      continue;
    for (const std::string& id : store.indexes.tasks_by_service(service_id)) {
      const ClusterTask& task = *store.task(id);
      const Node* node = store.node(task.node_id);
      if (task.desired_state != TaskState::kRunning || is_terminal(task.status.state) || !node ||
          !is_node_serving(*node))
        continue;
      // Retries and scheduled runs could follow each other without end.
      if (task.meta.created > failed && (task.failures > 0 || has_schedule(service.spec))) continue;
      if (task.status.state == TaskState::kRunning ||
          !has_elapsed(now, std::max(failed, task.meta.created), kJobStartGrace))
        return &service;
    }
  }
  return nullptr;
}

std::string name_running_job(const Store& store, const StackHistory& history, WallTime now) {
  const Service* job = find_running_job(store, history, now);
  return job ? job->spec.name : find_running_home_job(history, *history.active_deployment());
}

Command fail_undo(const Context& context, const StackHistory& history, const std::string& reason) {
  const StackDeployment& deployment = *history.active_deployment();
  Command command = move_deployment(context, history.meta.id, deployment, DeploymentState::kRollbackFailed);
  command.transition->failure = deployment.failure;
  command.transition->failure.message += "; cannot roll back: " + reason;
  command.transition->result = DeploymentResult::kFailed;
  return command;
}

Command revise_undo(const Context& context, const StackHistory& history, const AuthorizeCommand& authorize) {
  const StackDeployment& deployment = *history.active_deployment();
  std::map<std::string, const ServiceSpec*> edited;
  for (const DeploymentStep& step : deployment.pending_steps())
    if (deployment.edits.contains(step.service.spec.name))
      edited[step.service.spec.name] = &step.service.spec;
  if (edited.empty()) return {};

  Command command = DeploymentUndo(context, history, authorize).undo_all();
  const auto differs = [&edited](const DeploymentStep& step) {
    const auto planned = edited.find(step.service.spec.name);
    return planned != edited.end() && !is_same_in_history(*planned->second, step.service.spec);
  };
  if (!command.transition->undo || std::ranges::none_of(command.transition->undo->steps, differs)) return {};
  std::erase_if(command.transition->warnings, [&deployment](const std::string& warning) {
    return std::ranges::count(deployment.warnings, warning) > 0;
  });
  return command;
}

// The home reads a container's output as the first step of its undo.
Duration time_to_read_failure(const StackHistory& history, const DeploymentFailure& failure) {
  const RecordedHome* home = history.current_home();
  if (home && home->release.find(name_for_user(history, failure.service))) return {};
  return !failure.task_id.empty() && !failure.output ? kFailureLogTimeout : kFailureLogGrace;
}

Command begin_undo(const Context& context, const StackHistory& history, const AuthorizeCommand& authorize) {
  const StackDeployment& deployment = *history.active_deployment();
  if (!has_elapsed(context.now, deployment.state_changed, time_to_read_failure(history, deployment.failure)))
    return {};
  DeploymentUndo undo(context, history, authorize);
  const bool must_wait = awaits_first_start(deployment, context.now) ||
                         !name_running_job(context.store, history, context.now).empty();
  if (deployment.stops_jobs || !must_wait) return undo.undo_all();
  return deployment.has_plan() ? undo.undo_failed_service() : Command();
}

}  // namespace panal::stacks
