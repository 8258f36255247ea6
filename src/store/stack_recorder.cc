#include "store/stack_recorder.h"

#include <algorithm>
#include <ranges>

#include "base/text.h"
#include "model/cluster_state.h"
#include "store/deployment_record.h"
#include "store/home_record.h"
#include "store/snapshot.h"
#include "store/stack_revisions.h"

namespace panal {

// Release 0.11.0 added the history, so the part of a log from before it has none. A node that has not
// reported its release counts as current.
static bool is_manager_without_history(const Node& node) {
  const std::vector<std::string> parts = split(node.description.engine_version, '.');
  return node.raft_id != 0 && parts.size() > 1 && parts[0] == "0" && parse_int(parts[1]).value_or(0) < 11;
}

static const Node* find_manager_without_history(const Store& store) {
  for (const auto& [raft_id, ids] : store.indexes.nodes_by_raft_id.all())
    for (const std::string& id : ids)
      if (is_manager_without_history(*store.node(id))) return store.node(id);
  return nullptr;
}

StackHistory stack_history(const Store& store, const std::string& stack) {
  if (const auto stored = store.stacks.find(stack); stored != store.stacks.end()) return stored->second;
  StackHistory history;
  history.meta.id = stack;
  WallTime time;
  for (const std::string& id : store.indexes.services_by_stack(stack)) {
    const Service& service = *store.service(id);
    history.specs.push_back({service.spec, service.registry_auth, /*first_revision=*/1});
    time = std::max(time, service.meta.updated);
  }
  if (!history.specs.empty()) history.revisions.push_back({.number = 1, .time = time});
  return history;
}

namespace {

// A scale, a new secret or a rollback repeats a release, so its tasks must show the same again.
std::optional<ReleaseEvidence> find_evidence_of_release(const StackHistory& history,
                                                        const ServiceSpec& spec) {
  for (const RecordedSpec& earlier : std::views::reverse(history.specs))
    if (earlier.evidence && earlier.spec.name == spec.name && is_only_adjusted(earlier.spec, spec))
      return earlier.evidence;
  return std::nullopt;
}

// Records one command. The store still has the services from before it.
class StackRecorder {
 public:
  StackRecorder(Store& store, const Command& command) : store_(store), command_(command) {}

  void run() {
    drop_expired_stacks();
    for (const Change& change : command_.changes) {
      const Node* node = change.object ? std::get_if<Node>(&*change.object) : nullptr;
      if (node && is_manager_without_history(*node)) return drop_all_stacks();
      if (change.kind == Kind::kService) record(change);
      if (change.kind == Kind::kSecret || change.kind == Kind::kConfig) record_version(change);
      if (change.kind == Kind::kNetwork && !change.object) record_removed_network(change.id);
    }
    if (command_.transition && !find_manager_without_history(store_)) {
      StackHistory& history = edit(command_.transition->stack);
      if (auto ordered = find_ordered_release(history, command_)) set_home(history, std::move(*ordered));
      advance_deployment(history, command_);
    }
    for (const HomeChange& change : command_.home_changes) record_home_change(change);
    if (command_.queue_change && !find_manager_without_history(store_))
      change_queue(edit(command_.queue_change->stack), command_);
    for (const StackObservation& observation : command_.stack_observations) record_observation(observation);
    for (const std::string& stack : grown_) drop_old_revisions(store_.stacks.at(stack));
    for (const std::string& stack : edited_) {
      store_.indexes.add(Kind::kStack, stack, store_.stacks.at(stack));
      store_.touched[Kind::kStack].insert(stack);
    }
  }

 private:
  // Every change of a history must begin with this call. run() adds the history to the indexes again.
  void prepare_write(const std::string& stack) {
    if (store_.snapshot_source.target) store_.snapshot_source.target->before_write(Kind::kStack, stack);
    if (const auto stored = store_.stacks.find(stack); stored != store_.stacks.end())
      store_.indexes.remove(Kind::kStack, stack, stored->second);
  }

  StackHistory& edit(const std::string& stack) {
    if (!edited_.insert(stack).second) return store_.stacks.at(stack);
    prepare_write(stack);
    if (!store_.stacks.contains(stack)) store_.stacks.emplace(stack, stack_history(store_, stack));
    StackHistory& history = store_.stacks.at(stack);
    history.meta.updated = command_.time;
    return history;
  }

  void drop(const std::string& stack) {
    prepare_write(stack);
    store_.stacks.erase(stack);
  }

  void drop_expired_stacks() {
    for (const std::string& stack : Index::Ids(store_.indexes.removed_stacks.members())) {
      const StackHistory& history = store_.stacks.at(stack);
      const bool has_failure = !history.deployments.empty() && history.deployments.back().has_plan() &&
                               history.deployments.back().state == DeploymentState::kRolledBack &&
                               history.deployments.back().base_revision == 0;
      if (has_elapsed(
              command_.time, history.meta.updated,
              has_failure || is_pruned_to_nothing(history) ? kFailedStackRetention : kRemovedStackRetention))
        drop(stack);
    }
  }

  void drop_all_stacks() {
    while (!store_.stacks.empty()) drop(std::string(store_.stacks.begin()->first));
  }

  void record(const Change& change) {
    const Service* before = store_.service(change.id);
    const Service* after = change.object ? std::get_if<Service>(&*change.object) : nullptr;
    const std::string old_stack = before ? stack_of(before->spec.labels) : "";
    const std::string new_stack = after ? stack_of(after->spec.labels) : "";
    if ((old_stack.empty() && new_stack.empty()) || find_manager_without_history(store_)) return;
    // The leader's plans have no base version, and remove no service.
    const bool is_request = change.base_version || !after || command_.author.restored_revision;

    if (!old_stack.empty() && old_stack != new_stack)
      set_spec(edit(old_stack), before->spec.name, nullptr, requested_revision());
    if (new_stack.empty()) return;
    if (old_stack != new_stack)
      return set_spec(edit(new_stack), after->spec.name, after, requested_revision());

    if (!is_same_in_history(before->spec, after->spec)) {
      StackHistory& history = edit(new_stack);
      set_spec(history, after->spec.name, after,
               is_request ? requested_revision() : automatic_revision(history, *after));
    } else if (is_request || is_rollout_paused(*before) != is_rollout_paused(*after)) {
      refresh_spec(new_stack, *after);
    }
  }

  // A secret or config gets new content by passing its name on to another object.
  void record_version(const Change& change) {
    const auto& stored = change.kind == Kind::kSecret ? store_.secrets : store_.configs;
    const auto before = stored.find(change.id);
    const Revision revision = requested_revision();
    if (before == stored.end() || revision.cause == RevisionCause::kUpdate) return;
    for (const Change& other : command_.changes) {
      if (other.kind != change.kind || !other.object || other.id == change.id) continue;
      const auto& successor = std::get<SecretObject>(*other.object);
      const std::string stack = stack_of(successor.labels);
      if (successor.name != before->second.name || !store_.stacks.contains(stack)) continue;
      StackHistory& history = edit(stack);
      const StackDeployment* active = history.active_deployment();
      // Managers before 0.14.0 make no revision for it, and all must agree on the numbers.
      const bool is_revision = active ? active->has_plan() : revision.cause == RevisionCause::kRollback;
      if (is_revision && history.has_services()) open_revision(history, revision);
      const bool is_in_latest = extended_.contains(stack) || extends_latest(history, revision);
      // Only changes that make no revision can reach this limit.
      if (history.replaced_versions.size() >= kMaxDeploymentSteps)
        history.replaced_versions.erase(history.replaced_versions.begin());
      history.replaced_versions.push_back(
          {successor.name, change.id, other.id, history.latest() - (is_in_latest ? 1 : 0)});
    }
  }

  void record_removed_network(const std::string& id) {
    const ClusterNetwork* network = store_.network(id);
    if (!network) return;
    for (const auto& [stack, history] : store_.stacks)
      if (history.has_services() && refers_to_network(history, id))
        edit(stack).removed_networks.push_back(
            {.meta = network->meta, .network = network->network, .pools6 = network->pools6});
  }

  void set_home(StackHistory& history, RecordedHome recorded) {
    if (refresh_home_release(history, recorded.release)) return;
    open_revision(history, requested_revision());
    set_home_release(history, std::move(recorded));
  }

  void record_home_change(const HomeChange& change) {
    if (!store_.stacks.contains(change.stack) || !store_.stacks.at(change.stack).home) return;
    StackHistory& history = edit(change.stack);
    if (change.action == HomeChange::Action::kMove) {
      history.home = change.home;
      return;
    }
    supersede_removed_deployment(history, command_.time);
    if (change.action != HomeChange::Action::kForget) return;
    if (history.has_services()) set_home(history, {});
    history.home.reset();
  }

  void record_observation(const StackObservation& observation) {
    if (!store_.stacks.contains(observation.stack)) return;
    StackHistory& history = edit(observation.stack);
    for (const auto* names : {&observation.working, &observation.failed})
      for (const std::string& name : *names)
        if (RecordedSpec* recorded = history.find_current(name)) {
          recorded->has_failed = names == &observation.failed;
          // Once a spec has written data, a later crash must not send an undo further back.
          recorded->has_worked = !recorded->has_failed ||
                                 (recorded->has_worked && !recorded->spec.task.container.mounts.empty());
        }
    for (const auto& [name, evidence] : observation.evidence)
      if (RecordedSpec* recorded = history.find_current(name)) recorded->evidence = evidence;
    if (observation.is_all_working && !history.revisions.empty()) history.revisions.back().has_worked = true;
  }

  Revision requested_revision() const {
    const Author& author = command_.author;
    return {.cause = author.restored_revision    ? RevisionCause::kRollback
                     : author.deployment.empty() ? RevisionCause::kUpdate
                                                 : RevisionCause::kDeploy,
            .user = author.user,
            .deployment = author.deployment,
            .restored = author.restored_revision.value_or(0)};
  }

  // A service's rollback takes over the ID of the deployment that failed. The rest of that deployment then
  // extends the same revision, so that the previous good revision is still the one before the deployment.
  static Revision automatic_revision(StackHistory& history, const Service& service) {
    RecordedSpec* failed = history.find_current(service.spec.name);
    if (!failed || !is_rolling_back(service)) return {.cause = RevisionCause::kFollowTag};
    failed->has_failed = true;
    const Revision* origin = history.find(failed->first_revision);
    return {.cause = RevisionCause::kServiceRollback, .deployment = origin ? origin->deployment : ""};
  }

  // Records what may change without a new revision.
  void refresh_spec(const std::string& stack, const Service& service) {
    if (!store_.stacks.contains(stack)) return;
    StackHistory& history = edit(stack);
    if (history.active_deployment() && history.last_deployment_id() == command_.author.deployment)
      history.deployments.back().last_request = command_.time;
    RecordedSpec* recorded = history.find_current(service.spec.name);
    if (!recorded) return;
    recorded->spec = service.spec;
    recorded->registry_auth = service.registry_auth;
    // Another attempt with a spec that has never worked proves nothing until the leader has observed it.
    recorded->has_failed = is_rollout_paused(service) || (recorded->has_failed && !recorded->has_worked);
  }

  // Starts a revision for the command, unless it continues the latest one.
  void open_revision(StackHistory& history, Revision revision) {
    if (extended_.insert(history.meta.id).second && !extends_latest(history, revision)) {
      forget_removed_stack(history);
      // The leader prunes on behalf of the deployment's user.
      if (command_.transition && revision.cause == RevisionCause::kDeploy)
        if (const StackDeployment* deployment = history.find_deployment(command_.transition->id))
          revision.user = deployment->user;
      revision.number = history.latest() + 1;
      revision.time = command_.time;
      history.revisions.push_back(std::move(revision));
      grown_.insert(history.meta.id);
    }
    history.revisions.back().has_worked = false;
  }

  // `service` is null if it has left the stack.
  void set_spec(StackHistory& history, const std::string& name, const Service* service,
                const Revision& revision) {
    if (!command_.transition) note_write_in_deployment(history, name, service, revision, command_.time);
    open_revision(history, revision);
    RecordedSpec* current = history.find_current(name);
    std::optional<RecordedSpec> next;
    if (service) {
      next = {service->spec, service->registry_auth, history.latest()};
      next->has_worked = revision.cause != RevisionCause::kDeploy &&
                         std::ranges::any_of(history.specs, [service](const RecordedSpec& earlier) {
                           return earlier.has_worked && earlier.spec.name == service->spec.name &&
                                  is_same_in_history(earlier.spec, service->spec);
                         });
      if (current) next->dependencies = current->dependencies;
      if (revision.cause != RevisionCause::kDeploy)
        next->evidence = find_evidence_of_release(history, service->spec);
      if (next->evidence && !current) next->evidence->verified_version = 0;  // The versions start again.
    }

    if (current && current->first_revision == history.latest())
      history.specs.erase(history.specs.begin() + (current - history.specs.data()));
    else if (current)
      current->last_revision = history.latest() - 1;
    if (next) history.specs.push_back(std::move(*next));
  }

  static bool extends_latest(const StackHistory& history, const Revision& revision) {
    if (revision.deployment.empty() || history.revisions.empty()) return false;
    const Revision& latest = history.revisions.back();
    return latest.deployment == revision.deployment &&
           (revision.cause == RevisionCause::kDeploy || revision.cause == latest.cause);
  }

  Store& store_;
  const Command& command_;
  std::set<std::string> edited_;
  std::set<std::string> extended_;  // the stacks whose latest revision belongs to this command
  std::set<std::string> grown_;     // those of them for which it is a new one
};

}  // namespace

void record_stack_changes(Store& store, const Command& command) { StackRecorder(store, command).run(); }

}  // namespace panal
