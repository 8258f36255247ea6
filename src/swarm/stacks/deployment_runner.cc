#include "swarm/stacks/deployment_runner.h"

#include <algorithm>

#include "model/cluster_state.h"
#include "model/exclusive_resources.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/revision_observer.h"

namespace panal {

static constexpr Duration kObservationInterval = 1s, kOldRevisionObservationInterval = 1min;

// Decides on one deployment in one state of the store.
class DeploymentRunner::Turn {
 public:
  Turn(const control::Context& context, const LeaderFacts& facts, const StackHistory& history,
       const AuthorizeCommand& authorize, Waits& waits)
      : context_(context),
        store_(context.store),
        facts_(facts),
        history_(history),
        deployment_(*history.active_deployment()),
        authorize_(authorize),
        waits_(waits) {}

  Command next_command() {
    if (deployment_.state == DeploymentState::kFailed) return undo_deployment(context_, history_, authorize_);
    if (std::exchange(waits_.step, deployment_.applied_steps) != deployment_.applied_steps ||
        !waits_.step_since)
      waits_.step_since = context_.now;
    Outcome<Command> command = deployment_.state == DeploymentState::kSending              ? await_sender()
                               : deployment_.applied_steps < deployment_.plan.steps.size() ? take_step()
                                                                                           : finish();
    if (command) return std::move(*command);
    return control::fail_deployment(context_, history_.meta.id, deployment_, std::move(command.error()));
  }

 private:
  template <class T>
  using Outcome = std::expected<T, DeploymentFailure>;
  enum class Selection { kChanged, kUnchanged };

  static std::unexpected<DeploymentFailure> blame(const std::string& service, const std::string& reason) {
    return std::unexpected(DeploymentFailure{"service " + service + ": " + reason, service});
  }

  Command move_to(DeploymentState state, const std::vector<std::string>& removed_ids = {}) const {
    Command command = control::move_deployment(context_, history_.meta.id, deployment_, state);
    for (const std::string& id : removed_ids)
      if (store_.indexes.services_by_stack(history_.meta.id).contains(id)) command.remove(Kind::kService, id);
    return command;
  }

  const Service* find_service(const std::string& name) const {
    const auto& ids = store_.indexes.services_by_name(name);
    const Service* service = ids.empty() ? nullptr : store_.service(*ids.begin());
    return service && stack_of(service->spec.labels) == history_.meta.id ? service : nullptr;
  }

  // A step leaves no rollback of an earlier deployment in the service's status.
  bool is_rolled_back(const Service& service) const {
    if (!is_rolling_back(service)) return false;
    const RecordedSpec* current = history_.specs_of(history_.latest())[service.spec.name];
    return current && current->first_revision > deployment_.base_revision;
  }

  Outcome<bool> has_reached(const std::string& name, ProgressGoal goal, WallTime since) {
    const Service* service = find_service(name);
    if (!service) return blame(name, "another request has removed it");
    return has_reached(service, goal, since);
  }

  Outcome<bool> has_reached(const Service* service, ProgressGoal goal, WallTime since) {
    using enum ServiceProgress::State;
    const std::string& name = service->spec.name;
    if (is_rolled_back(*service))
      return std::unexpected(
          describe_service_failure(store_, *service, service->update->message, deployment_.started));
    const ServiceProgress progress =
        judge_progress(store_, facts_, *service, goal, std::max(since, waits_.last_slow_start), context_.now);
    if (progress.state == kFailed ||
        waits_.deadlines.is_overdue(*service, progress.state == kStuck, context_.now))
      return std::unexpected(progress.failure);
    if (progress.state == kReached && service->spec.mode == ServiceMode::kGlobalJob &&
        goal == ProgressGoal::kCompleted)
      if (const auto placed = control::check_global_placement(store_, nullptr, service->spec); !placed)
        return blame(name, placed.error().message);
    if (progress.state == kReached) return true;
    if (const auto waits = waits_.deadlines.check(store_, *service, context_.now); !waits)
      return blame(name, waits.error().message);
    return false;
  }

  bool is_starting_slowly(const std::string& name) const {
    const Service* service = find_service(name);
    return service && std::ranges::any_of(
                          store_.indexes.tasks_by_service(service->meta.id), [this](const std::string& id) {
                            const ClusterTask& task = *store_.task(id);
                            const bool is_starting = task.status.state == TaskState::kPreparing ||
                                                     task.status.state == TaskState::kStarting;
                            return is_starting && should_run(task) && task.attempt == 0 &&
                                   has_elapsed(context_.now, task.status.time, 1s);
                          });
  }

  // Judges a part of the services that the deployment has written.
  Outcome<bool> have_settled(Selection selection, WallTime since) {
    std::set<std::string> changed, written;
    for (const auto& [name, recorded] : history_.specs_of(history_.latest()))
      if (recorded->first_revision > deployment_.base_revision ||
          (deployment_.has_plan() && is_job(recorded->spec.mode)))
        changed.insert(name);
    for (size_t i = 0; i < deployment_.applied_steps; ++i)
      written.insert(deployment_.plan.steps[i].service.spec.name);
    if (!deployment_.has_plan()) written = changed;
    for (const std::string& id : deployment_.plan.pruned)
      if (const Service* pruned = store_.service(id)) written.erase(pruned->spec.name);

    // A service may exit for as long as another one, such as its database, is still starting.
    if (std::ranges::any_of(written, std::bind_front(&Turn::is_starting_slowly, this)))
      waits_.last_slow_start = context_.now;
    bool are_settled = true;
    for (const std::string& name : written) {
      if (changed.contains(name) != (selection == Selection::kChanged)) continue;
      TRY(const bool is_settled, has_reached(name, ProgressGoal::kServing, since));
      are_settled &= is_settled;
    }
    return are_settled;
  }

  // New content of a secret or config also updates the services that the file does not have.
  Outcome<bool> have_content_users_settled() {
    bool are_settled = true;
    for (const ReplacedVersion& replaced : history_.replaced_versions) {
      if (replaced.last_revision < deployment_.base_revision) continue;
      for (const Index* users : {&store_.indexes.services_by_secret, &store_.indexes.services_by_config})
        for (const std::string& id : (*users)(replaced.successor_id)) {
          const Service* service = store_.service(id);
          if (is_job(service->spec.mode) || std::ranges::count(deployment_.plan.pruned, id) > 0) continue;
          TRY(const bool is_settled, has_reached(service, ProgressGoal::kServing, deployment_.started));
          are_settled &= is_settled;
        }
    }
    return are_settled;
  }

  // Returns the server that the deployment prunes in favor of this new service, or an empty string.
  std::string find_renamed_server(const ServiceSpec& spec) const {
    const auto repository = [](const ServiceSpec& of) {
      const std::string image = of.task.container.image.substr(0, of.task.container.image.find('@'));
      return image.substr(0, image.find(':', image.rfind('/') + 1));
    };
    const auto before = history_.specs_of(deployment_.base_revision);
    if (before.contains(spec.name)) return {};
    for (const auto& [name, recorded] : before) {
      const Service* old = find_service(name);
      const bool is_pruned = !old || (std::ranges::count(deployment_.plan.pruned, old->meta.id) > 0 &&
                                      count_replicas(store_, *old).running > 0);
      if (is_pruned && !is_job(recorded->spec.mode) &&
          (repository(recorded->spec) == repository(spec) || takes_over_from(recorded->spec, nullptr, spec)))
        return name;
    }
    return {};
  }

  // Without a predecessor, a server that has quit looks like a one-time command.
  Outcome<Command> succeed() const {
    Command command = move_to(DeploymentState::kSucceeded, deployment_.plan.pruned);
    for (const DeploymentStep& step : deployment_.plan.steps) {
      const Service* service = find_service(step.service.spec.name);
      if (!service || is_job(service->spec.mode)) continue;
      if (const ReplicaCount count = count_replicas(store_, *service);
          count.running > 0 || count.desired == 0)
        continue;
      if (const std::string server = find_renamed_server(service->spec); !server.empty())
        return blame(service->spec.name,
                     "its tasks have exited with code 0, but it replaces " + server +
                         ": if it is a one-time command, give it the mode replicated-job");
      command.transition->warnings.push_back(
          "service " + service->spec.name +
          " is not running: its tasks have exited with code 0, and its restart policy accepts that");
    }
    return command;
  }

  Outcome<Command> await_sender() {
    TRY(const bool are_settled, have_settled(Selection::kChanged, deployment_.started));
    if (!are_settled) waits_.step_since = context_.now;
    if (!has_elapsed(context_.now, std::max(*waits_.step_since, deployment_.last_request),
                     kAbandonedDeploymentTimeout))
      return Command();
    return std::unexpected(DeploymentFailure{
        deployment_.has_plan() ? "the manager that received it has not passed it on to the leader"
                               : "the client has gone before it sent the whole stack"});
  }

  Outcome<bool> are_dependencies_met(const DeploymentStep& step, std::vector<std::string>& warnings) {
    if (!step.dependencies.empty() && deployment_.is_atomic())
      TRYV(have_settled(Selection::kChanged, deployment_.started));
    bool are_met = true;
    for (const StepDependency& dependency : step.dependencies) {
      const Outcome<bool> is_met = has_reached(
          dependency.service, dependency.must_complete ? ProgressGoal::kCompleted : ProgressGoal::kRunning,
          *waits_.step_since);
      if (!is_met && !dependency.is_optional) return is_met;
      if (!is_met) warnings.push_back(dependency.describe_failure(is_met.error().message));
      are_met &= is_met.value_or(true);
    }
    return are_met;
  }

  Outcome<Command> take_step() {
    Command removal = move_to(DeploymentState::kWatching, deployment_.plan.displaced);
    if (!removal.changes.empty() && !deployment_.is_atomic()) return removal;
    const DeploymentStep& step = deployment_.plan.steps[deployment_.applied_steps];
    const ServiceSpec& spec = step.service.spec;
    std::vector<std::string> warnings;
    TRY(const bool is_due, are_dependencies_met(step, warnings));
    if (!is_due) return Command();

    const Service* current = find_service(spec.name);
    if (!current && deployment_.edits.contains(spec.name))
      return blame(spec.name, "another request has removed it");
    if (current && control::has_run_in_progress(store_, *current)) {
      if (deployment_.is_atomic()) return Command();
      warnings.push_back("the job " + spec.name +
                         " was still running, and starts again; --atomic would wait for it");
    }
    if (const auto placed = control::check_global_placement(store_, current, spec); !placed) {
      if (deployment_.is_atomic()) return blame(spec.name, placed.error().message);
      warnings.push_back("service " + spec.name + ": " + placed.error().message);
    }
    Result<Command> command = control::apply_deployment_step(context_, step);
    if (command) {
      command->author = {deployment_.user, deployment_.id};
      if (const auto permitted = authorize_(*command); !permitted) command = fail(permitted.error());
    }
    // A displaced service keeps running until a step needs its place.
    for (const Change& displaced : removal.changes)
      if (!command ||
          takes_over_from(store_.service(displaced.id)->spec, current ? &current->spec : nullptr, spec))
        return removal;
    if (!command) return blame(spec.name, command.error().message);
    command->transition = removal.transition;
    command->transition->applied_steps = deployment_.applied_steps + 1;
    command->transition->warnings = std::move(warnings);
    return std::move(*command);
  }

  Outcome<Command> finish() {
    if (Command removal = move_to(DeploymentState::kWatching, deployment_.plan.displaced);
        !removal.changes.empty())
      return removal;
    if (!deployment_.is_atomic()) return move_to(DeploymentState::kApplied);
    TRY(const bool have_changes_settled, have_settled(Selection::kChanged, deployment_.started));
    // Until then, an unchanged service may fail for want of a changed one, such as its database.
    if (have_changes_settled && !waits_.settled_since) waits_.settled_since = context_.now;
    if (!waits_.settled_since) return Command();
    TRY(const bool have_others_settled, have_settled(Selection::kUnchanged, *waits_.settled_since));
    TRY(const bool have_users_settled, have_content_users_settled());
    return have_changes_settled && have_others_settled && have_users_settled ? succeed() : Command();
  }

  const control::Context& context_;
  const Store& store_;
  const LeaderFacts& facts_;
  const StackHistory& history_;
  const StackDeployment& deployment_;
  const AuthorizeCommand& authorize_;
  Waits& waits_;
};

Command DeploymentRunner::observe_stacks(const control::Context& context, const LeaderFacts& facts) {
  const Store& store = context.store;
  Command command;
  command.time = context.now;
  const auto observe = [&](const StackHistory& history) {
    if (auto seen = observe_stack(store, facts, history, context.now))
      command.stack_observations.push_back(std::move(*seen));
  };
  if (has_elapsed(context.now, last_observation_, kObservationInterval)) {
    last_observation_ = context.now;
    const bool is_full = has_elapsed(context.now, last_full_observation_, kOldRevisionObservationInterval);
    if (is_full) last_full_observation_ = context.now;
    for (const auto& [stack, history] : store.stacks)
      if (is_full || history.active_deployment() ||
          !has_elapsed(context.now, history.meta.updated, kRevisionProbation))
        observe(history);
  } else {
    // An undo must know what has worked right before the deployment, and the next one what this one has
    // achieved.
    for (const std::string& stack : store.indexes.deploying_stacks.members()) {
      const StackDeployment& active = *store.stacks.at(stack).active_deployment();
      if (active.applied_steps == 0 || active.applied_steps == active.plan.steps.size())
        observe(store.stacks.at(stack));
    }
  }
  return !command.empty() && control::check_deployments_supported(store) ? command : Command();
}

Command DeploymentRunner::next_command(const control::Context& context, const LeaderFacts& facts) {
  if (Command observations = observe_stacks(context, facts); !observations.empty()) return observations;
  const Index::Ids& stacks = context.store.indexes.deploying_stacks.members();
  std::erase_if(waits_, [&stacks](const auto& entry) { return !stacks.contains(entry.first); });
  for (const std::string& stack : stacks) {
    const StackHistory& history = context.store.stacks.at(stack);
    Waits& waits = waits_[stack];
    if (waits.deployment_id != history.last_deployment_id()) waits = {history.last_deployment_id()};
    if (Command command = Turn(context, facts, history, authorize_, waits).next_command(); !command.empty())
      return command;
  }
  return {};
}

}  // namespace panal
