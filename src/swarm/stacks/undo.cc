#include "swarm/stacks/undo.h"

#include <algorithm>
#include <ranges>

#include "model/cluster_state.h"
#include "store/spec_merge.h"
#include "store/stack_revisions.h"
#include "swarm/control/lookup.h"
#include "swarm/orchestrator/spec_change.h"
#include "swarm/spec/policies.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/revision_observer.h"
#include "swarm/stacks/rollback.h"
#include "swarm/verdict/service_verdict.h"

namespace panal {

namespace {

using control::RollbackTarget;

// A rollback may remove the failed task with its log, which a waiting client and the leader read first.
constexpr Duration kFailureLogGrace = 1s, kFailureLogTimeout = 5s;
// A job's task may have started before its node reports that.
constexpr Duration kJobStartGrace = 30s;

// Finds the specs to return to if the stack did not work before the deployment either.
class WorkingSpecFinder {
 public:
  explicit WorkingSpecFinder(const StackHistory& history)
      : history_(history), deployment_(*history.active_deployment()) {
    for (const uint64_t revision : revisions_with_images(history))
      for (const auto& [name, recorded] : history.specs_of(revision))
        kept_images_.insert(recorded->spec.task.container.image);
  }

  // A revision that has broken one of the deployment's services is undone for all of them, because their
  // versions belong together. No service is removed or created for it.
  RollbackTarget find(RollbackTarget target) {
    std::vector<RecordedSpec*> deployed;
    for (const DeploymentStep& step : deployment_.plan.steps)
      if (const auto found = target.specs.find(step.service.spec.name); found != target.specs.end())
        deployed.push_back(&found->second);
    for (const RecordedSpec* base : deployed) {
      const RecordedSpec* working =
          is_suspect(*base) && !may_have_newer_data(*base) ? find_predecessor(*base) : nullptr;
      if (!working) continue;
      for (const RecordedSpec& later : history_.specs)
        if (later.spec.name == base->spec.name && later.first_revision > working->last_revision &&
            later.first_revision <= base->first_revision && !is_only_scaled(later, *working))
          broken_.insert(later.first_revision);
    }

    for (RecordedSpec* base : deployed) {
      const RecordedSpec* working = is_from_broken_revision(*base) ? find_predecessor(*base) : nullptr;
      if (!working || may_have_newer_data(*base)) continue;
      const uint64_t replicas = is_update(*base) ? base->spec.replicas : working->spec.replicas;
      *base = *working;
      base->spec.replicas = replicas;
      target.revision = std::min(target.revision, working->last_revision);
    }
    return target;
  }

 private:
  // An earlier version, as of a database, may be unable to read what this one has written.
  static bool may_have_newer_data(const RecordedSpec& recorded) {
    const bool has_run = recorded.has_worked || !recorded.has_failed;
    const ServiceSpec& spec = recorded.spec;
    const bool is_stopped = spec.mode == ServiceMode::kReplicated && spec.replicas == 0;
    return has_run && !is_stopped && std::ranges::any_of(spec.task.container.mounts, [](const Mount& mount) {
             return !mount.read_only && mount.type != "tmpfs";
           });
  }

  // The leader may have had no time to see a restored or scaled spec work.
  bool is_proven(const RecordedSpec& recorded) const {
    if (recorded.has_worked || recorded.has_failed) return recorded.has_worked;
    const Revision* origin = history_.find(recorded.first_revision);
    if (origin && origin->cause == RevisionCause::kRollback) return true;
    return std::ranges::any_of(history_.specs, [&](const RecordedSpec& earlier) {
      return earlier.has_worked && earlier.spec.name == recorded.spec.name &&
             is_only_scaled(recorded, earlier);
    });
  }

  bool is_update(const RecordedSpec& recorded) const {
    const Revision* origin = history_.find(recorded.first_revision);
    return origin && origin->cause == RevisionCause::kUpdate;
  }

  bool is_only_scaled(const RecordedSpec& later, const RecordedSpec& earlier) const {
    return is_update(later) && is_same_release(later.spec, earlier.spec);
  }

  bool is_from_broken_revision(const RecordedSpec& recorded) const {
    return std::ranges::any_of(history_.specs, [&](const RecordedSpec& origin) {
      return broken_.contains(origin.first_revision) && origin.spec.name == recorded.spec.name &&
             (origin.first_revision == recorded.first_revision ||
              (origin.first_revision < recorded.first_revision && is_only_scaled(recorded, origin)));
    });
  }

  // An older spec that has neither worked nor failed, as with a replica that has no node, is what its user
  // runs.
  bool is_suspect(const RecordedSpec& recorded) const {
    if (is_proven(recorded)) return false;
    const Revision* origin = history_.find(recorded.first_revision);
    return recorded.has_failed ||
           (origin && !has_elapsed(deployment_.started, origin->time, kRevisionProbation));
  }

  // A failed deployment may have written the very spec that its undo returned to. The first of two rollbacks
  // in a row has restored only the failed service.
  bool was_undone(const RecordedSpec& recorded) const {
    const Revision* origin = history_.find(recorded.first_revision);
    if (!origin || !origin->is_undone || origin->cause != RevisionCause::kDeploy) return false;
    for (const Revision& revision : history_.revisions) {
      const Revision* next = history_.find(revision.number + 1);
      if (revision.number > recorded.first_revision && revision.number <= recorded.last_revision &&
          revision.cause == RevisionCause::kRollback && (!next || next->cause != RevisionCause::kRollback))
        return false;
    }
    return true;
  }

  const RecordedSpec* find_predecessor(const RecordedSpec& base) const {
    for (const RecordedSpec& earlier : std::views::reverse(history_.specs)) {
      if (earlier.spec.name != base.spec.name || earlier.first_revision >= base.first_revision ||
          earlier.spec.mode != base.spec.mode)
        continue;
      const bool has_image = kept_images_.contains(earlier.spec.task.container.image);
      const bool is_rejected = is_from_broken_revision(earlier) || was_undone(earlier);
      if (has_image && !is_rejected && is_proven(earlier)) return &earlier;
    }
    return nullptr;
  }

  const StackHistory& history_;
  const StackDeployment& deployment_;
  std::set<std::string> kept_images_;
  std::set<uint64_t> broken_;  // revisions
};

class DeploymentUndo {
 public:
  DeploymentUndo(const control::Context& context, const StackHistory& history,
                 const AuthorizeCommand& authorize)
      : context_(context),
        history_(history),
        deployment_(*history.active_deployment()),
        authorize_(authorize),
        base_(control::make_rollback_target(history, deployment_.base_revision)),
        current_(control::make_rollback_target(history, history.latest())) {}

  Command undo_all() {
    Result<Command> command = fail(Code::kNotFound, "the revision is no longer in the history");
    if (base_.revision == 0 || history_.find(base_.revision)) {
      command = restore(with_edits(working_target(), Edits::kMerged));
      if (!command) command = restore(with_edits(base_, Edits::kMerged));
      if (!command) command = restore(with_edits(base_, Edits::kOnlyScales));
    }
    if (command) {
      stop_unfinished_jobs(*command);
      return std::move(*command);
    }
    Command failed =
        control::move_deployment(context_, history_.meta.id, deployment_, DeploymentState::kRollbackFailed);
    failed.transition->failure = deployment_.failure;
    failed.transition->failure.message += "; cannot roll back: " + command.error().message;
    return failed;
  }

  // The service that has failed need not stay down while a job finishes.
  Command undo_failed_service() {
    const std::string& name = deployment_.failure.service;
    const RollbackTarget whole = with_edits(working_target(), Edits::kMerged);
    if (!whole.specs.contains(name) || !current_.specs.contains(name) ||
        is_job(whole.specs.at(name).spec.mode) ||
        history_.find(history_.latest())->cause == RevisionCause::kRollback ||
        is_same_in_history(whole.specs.at(name).spec, current_.specs.at(name).spec))
      return {};
    RollbackTarget target{whole.revision, current_.specs, RollbackTarget::Versions::kKept};
    target.specs[name] = whole.specs.at(name);
    Result<Command> command = restore(target);
    if (!command) return {};  // It may need the place of another service.
    command->transition =
        control::move_deployment(context_, history_.meta.id, deployment_, DeploymentState::kFailed)
            .transition;
    return std::move(*command);
  }

 private:
  enum class Edits { kMerged, kOnlyScales };

  // A spec from before the base revision may have what the deployment's user is no longer granted.
  RollbackTarget working_target() const {
    RollbackTarget target = WorkingSpecFinder(history_).find(base_);
    for (auto& [name, recorded] : target.specs)
      if (recorded.first_revision != base_.specs.at(name).first_revision &&
          !may_write({deployment_.user}, recorded.spec))
        return base_;
    if (deployment_.user.empty() || target.revision == base_.revision) return target;
    Result<Command> volumes = control::restore_stack(context_, history_.meta.id, target);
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
        withhold_job_run(job);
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

  RollbackTarget with_edits(RollbackTarget target, Edits edits) {
    warnings_.clear();
    target.versions = RollbackTarget::Versions::kRestoredEverywhere;
    for (const auto& [name, recorded] : target.specs)
      if (recorded.first_revision > target.revision)
        warnings_.push_back("service " + name + " keeps its spec of revision " +
                            std::to_string(recorded.first_revision));
    for (const auto& [name, edit] : deployment_.edits) {
      if (!edit.service) {
        target.specs.erase(name);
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

  Result<Command> restore(const RollbackTarget& target) const {
    TRY(Command command, control::restore_stack(context_, history_.meta.id, target));
    TRYV(authorize_(command));
    if (deployment_.has_plan()) command.author.deployment = deployment_.id;
    command.transition =
        control::move_deployment(context_, history_.meta.id, deployment_, DeploymentState::kRolledBack)
            .transition;
    command.transition->warnings = warnings_;
    for (std::string& warning : control::find_unpinned_image_warnings(command))
      command.transition->warnings.push_back(std::move(warning));
    return command;
  }

  const control::Context& context_;
  const StackHistory& history_;
  const StackDeployment& deployment_;
  const AuthorizeCommand& authorize_;
  const RollbackTarget base_, current_;
  std::vector<std::string> warnings_;  // about the last result of with_edits()
};

}  // namespace

const Service* find_running_job(const Store& store, const StackHistory& history, WallTime now) {
  const StackDeployment& deployment = *history.active_deployment();
  const WallTime failed = deployment.state == DeploymentState::kFailed ? deployment.state_changed : now;
  std::set<std::string> written, awaited;
  for (const auto& [name, recorded] : history.specs_of(history.latest()))
    if (recorded->first_revision > deployment.base_revision) written.insert(name);
  for (size_t i = 0; i < deployment.plan.steps.size(); ++i) {
    if (i < deployment.applied_steps) written.insert(deployment.plan.steps[i].service.spec.name);
    for (const StepDependency& dependency : deployment.plan.steps[i].dependencies)
      if (dependency.must_complete) awaited.insert(dependency.service);
  }

  for (const std::string& service_id : store.indexes.services_by_stack(history.meta.id)) {
    const Service& service = *store.service(service_id);
    if (!written.contains(service.spec.name) ||
        !(is_job(service.spec.mode) || awaited.contains(service.spec.name)))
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

Command undo_deployment(const control::Context& context, const StackHistory& history,
                        const AuthorizeCommand& authorize) {
  const StackDeployment& deployment = *history.active_deployment();
  const bool awaits_output = !deployment.failure.task_id.empty() && !deployment.failure.output;
  if (!has_elapsed(context.now, deployment.state_changed,
                   awaits_output ? kFailureLogTimeout : kFailureLogGrace))
    return {};
  DeploymentUndo undo(context, history, authorize);
  if (deployment.stops_jobs || !find_running_job(context.store, history, context.now)) return undo.undo_all();
  return deployment.has_plan() ? undo.undo_failed_service() : Command();
}

}  // namespace panal
