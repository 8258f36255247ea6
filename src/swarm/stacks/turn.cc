#include "swarm/stacks/turn.h"

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"
#include "model/exclusive_resources.h"
#include "swarm/stacks/deployment.h"
#include "swarm/stacks/going_back.h"
#include "swarm/stacks/home_turn.h"
#include "swarm/stacks/result.h"
#include "swarm/stacks/task_progress.h"
#include "swarm/stacks/undo.h"
#include "swarm/verdict/release_evidence.h"
#include "swarm/verdict/slot_faults.h"

namespace panal::stacks {

namespace {

// A sender that has nothing to wait for, and is silent for this long, has gone.
constexpr Duration kAbandonedDeploymentTimeout = 1min;

class TurnTaker {
 public:
  explicit TurnTaker(const TurnInput& input)
      : input_(input),
        context_(input.context),
        store_(context_.store),
        history_(input.history),
        stack_(history_.meta.id),
        deployment_(input.deployment),
        plan_(deployment_.current_plan()),
        judge_(
            store_, history_, deployment_, [this](const Service& service) { return reports_of(service); },
            context_.now, input.term_start),
        home_(input, judge_) {}

  Turn take() && {
    if (std::optional<Command> observed = home_.observe()) return {std::move(*observed)};
    if (deployment_.state == DeploymentState::kFailed && !deployment_.undo)
      return {begin_undo(context_, history_, input_.authorize)};
    const bool is_sending = deployment_.state == DeploymentState::kSending;
    Outcome<Command> outcome = is_sending                 ? await_sender()
                               : !deployment_.is_active() ? conclude()
                               : plan_.restored_revision  ? go_back()
                                                          : go_forward();
    if (!outcome) outcome = give_up(std::move(outcome.error()));
    if (!is_sending) add_bookkeeping(*outcome);
    return {std::move(*outcome), judge_.next_monitor_end()};
  }

 private:
  template <class T>
  using Outcome = std::expected<T, DeploymentFailure>;

  std::unexpected<DeploymentFailure> blame(const std::string& service, const std::string& reason) const {
    return std::unexpected(
        DeploymentFailure{"service " + name_for_user(history_, service) + ": " + reason, service});
  }

  TaskReports reports_of(const Service& service) const {
    return read_reports(store_, input_.facts, service, context_.now);
  }
  const Service* find_service(const std::string& name) const {
    return find_stack_service(store_, stack_, name);
  }
  Command move_to(DeploymentState state) const {
    return move_deployment(context_, stack_, deployment_, state);
  }

  Command give_up(DeploymentFailure failure) const {
    if (!deployment_.undo) return fail_deployment(context_, stack_, deployment_, std::move(failure));
    return fail_undo(context_, history_, failure.message);
  }

  // Each write gives the deployment new time. The first one records which services were already down.
  void add_bookkeeping(Command& command) {
    const WallTime deadline = command.empty() ? judge_.next_deadline() : context_.now + kProgressTimeout;
    if (deadline == deployment_.deadline) return;
    if (command.empty()) command = move_to(deployment_.state);
    command.transition->deadline = deadline;
    if (deployment_.deadline != WallTime{} || deployment_.applied_steps > 0) return;
    const std::set<std::string> must_complete = find_awaited_completions(history_);
    for (const std::string& id : store_.indexes.services_by_stack(stack_)) {
      const Service& service = *store_.service(id);
      if (judge(store_, service, reports_of(service), choose_goal(store_, service, must_complete), WallTime{},
                context_.now)
              .is_down)
        command.transition->already_down.push_back(service.spec.name);
    }
  }

  // Fails once the wait is overdue.
  Outcome<Command> wait(const std::string& service, Awaiting awaiting, const std::string& reason) {
    const Judgment judgment =
        judge_.with_deadlines({.failure = blame(service, reason).error(), .awaiting = awaiting}, service);
    return judgment.has_failed() ? Outcome<Command>(std::unexpected(judgment.failure)) : Command();
  }

  Outcome<Command> await_sender() {
    if (auto failure = judge_.find_early_failure()) return std::unexpected(std::move(*failure));
    WallTime silent_since = std::max(deployment_.last_request, input_.term_start);
    for (const std::string& name : judge_.written_services())
      for (const std::string& id : store_.indexes.tasks_by_service(find_service(name)->meta.id))
        silent_since = std::max(silent_since, last_task_change(*store_.task(id)));
    if (judge_.has_seen_wait() || !has_elapsed(context_.now, silent_since, kAbandonedDeploymentTimeout))
      return Command();
    return std::unexpected(DeploymentFailure{
        deployment_.has_plan() ? "the manager that received it has not passed it on to the leader"
                               : "the client has gone before it sent the whole stack"});
  }

  // ---- Removals

  std::vector<std::string> still_present(std::vector<std::string> ids) const {
    std::erase_if(ids, [this](const std::string& id) {
      return !store_.indexes.services_by_stack(stack_).contains(id);
    });
    return ids;
  }

  // Signs a command of a rollback or an undo. An undo is the swarm's own write.
  Outcome<Command> sign(Result<Command> command, DeploymentState state) const {
    if (command) {
      command->author.user = deployment_.undo ? "" : deployment_.user;
      command->author.deployment = deployment_.id;
      if (const auto permitted = input_.authorize(*command); !permitted) command = fail(permitted.error());
    }
    if (!command) return std::unexpected(DeploymentFailure{command.error().message});
    command->transition = move_to(state).transition;
    return std::move(*command);
  }

  Outcome<Command> remove(const std::vector<std::string>& ids, DeploymentState state) const {
    if (plan_.restored_revision && !ids.empty())
      return sign(remove_for_earlier_revision(context_, history_, *plan_.restored_revision, ids), state);
    Command command = move_to(state);
    for (const std::string& id : ids) command.remove(Kind::kService, id);
    return command;
  }

  // Returns whether the write of the spec has to wait.
  Outcome<bool> has_departing_writer(const ServiceSpec& spec) {
    const ClusterTask* writer = find_departing_writer(store_, spec);
    if (!writer) return false;
    TRYV(wait(spec.name, is_in_stop_grace(*writer, context_.now) ? Awaiting::kProgress : Awaiting::kRecovery,
              "a task of the removed service " + writer->service_name + " still writes its data"));
    return true;
  }

  // Returns whether the home has to wait. A removed service may hold ports or data that it needs.
  Outcome<bool> has_departing_task() {
    for (const ClusterTask* task : find_departing_tasks(store_)) {
      if (stack_of(task->service_labels) != stack_) continue;
      TRYV(wait(task->service_name,
                is_in_stop_grace(*task, context_.now) ? Awaiting::kProgress : Awaiting::kRecovery,
                "it was removed, but a task has not stopped"));
      return true;
    }
    return false;
  }

  // ---- A new release

  Outcome<bool> are_dependencies_met(const std::vector<StepDependency>& dependencies,
                                     std::vector<std::string>& warnings) {
    bool are_met = true;
    for (const StepDependency& dependency : dependencies) {
      if (dependency.is_order_only) continue;
      const Judgment judgment = judge_.judge_dependency(dependency);
      if (judgment.has_failed() && !dependency.is_optional) return std::unexpected(judgment.failure);
      if (judgment.has_failed()) warnings.push_back(dependency.describe_failure(judgment.failure.message));
      are_met &= !judgment.is_open();
    }
    return are_met;
  }

  // A release before 0.18.0 has not recorded which ports the service serves, and a new leader learns it only
  // from the nodes.
  bool awaits_first_report(const Service& current) const {
    const RecordedSpec* recorded = history_.find_current(current.spec.name);
    return recorded && !recorded->evidence && !has_elapsed(context_.now, input_.term_start, kTermGrace) &&
           has_checked_ports(store_, current) && reports_of(current).has_unconfirmed_task;
  }

  // Returns whether the step can be written now.
  Outcome<bool> is_due(const DeploymentStep& step, const Service* current,
                       std::vector<std::string>& warnings) {
    const ServiceSpec& spec = step.service.spec;
    if (deployment_.is_atomic() && !step.dependencies.empty())
      if (auto failure = judge_.find_early_failure()) return std::unexpected(std::move(*failure));
    TRY(const bool are_met, are_dependencies_met(step.dependencies, warnings));
    if (!are_met || (current && awaits_first_report(*current))) return false;
    if (!current && deployment_.edits.contains(spec.name))
      return blame(spec.name, "another request has removed it");

    const bool may_end = is_job(spec.mode) || may_finish(spec);
    if (current && may_end && has_run_in_progress(store_, *current)) {
      if (deployment_.is_awaited()) {
        TRYV(wait(spec.name, Awaiting::kJob,
                  "its previous run has not finished; a deployment that does not wait would end it"));
        return false;
      }
      if (is_job(spec.mode))
        warnings.push_back("the job " + spec.name +
                           " was still running, and starts again; --wait would wait for it");
    }
    if (const auto placed = check_global_placement(store_, current, spec); !placed) {
      if (deployment_.is_atomic()) return blame(spec.name, placed.error().message);
      warnings.push_back("service " + spec.name + ": " + placed.error().message);
    }
    return true;
  }

  // The services that it displaces go before the first step that starts containers.
  Outcome<Command> take_home_step(const HomeStep& step, const std::vector<std::string>& displaced) {
    if (auto failure = judge_.find_early_failure()) return std::unexpected(std::move(*failure));
    std::vector<std::string> warnings;
    TRY(const bool are_met, are_dependencies_met(step.dependencies, warnings));
    if (!are_met) return Command();
    if (!displaced.empty() && !step.services.empty()) return remove(displaced, deployment_.state);
    TRY(const bool must_wait, has_departing_task());
    if (must_wait) return Command();
    return home_.begin({HomeAction::kDeploy, step.services, find_obsolete_at_home(history_, deployment_)},
                       std::move(warnings));
  }

  Outcome<Command> go_forward() {
    const std::vector<std::string> displaced = still_present(plan_.displaced);
    if (plan_.home) {
      if (home_.is_awaited()) return home_.wait();
      if (auto failure = home_.find_failure()) return std::unexpected(std::move(*failure));
      if (const HomeStep* step = find_next_home_step(deployment_);
          step && step->position <= deployment_.applied_steps)
        return take_home_step(*step, displaced);
    }
    const bool has_steps = !deployment_.pending_steps().empty();
    if (!has_steps && displaced.empty()) return conclude();
    const DeploymentStep* step = has_steps ? &deployment_.pending_steps().front() : nullptr;
    if (!displaced.empty() && (!step || !deployment_.is_awaited()))
      return remove(displaced, deployment_.state);

    const ServiceSpec& spec = step->service.spec;
    const Service* current = find_service(spec.name);
    std::vector<std::string> warnings;
    TRY(const bool may_write, is_due(*step, current, warnings));
    if (!may_write) return Command();
    Result<Command> command = apply_deployment_step(context_, *step);
    if (command) {
      command->author = {deployment_.user, deployment_.id};
      if (const auto permitted = input_.authorize(*command); !permitted) command = fail(permitted.error());
    }
    // A displaced service keeps running until a step needs its place.
    std::vector<std::string> in_the_way = displaced;
    std::erase_if(in_the_way, [&](const std::string& id) {
      const ServiceSpec& holder = store_.service(id)->spec;
      return holder.name != spec.name && !takes_over_from(holder, current ? &current->spec : nullptr, spec);
    });
    if (in_the_way.empty() && !command)
      in_the_way = displaced;  // Only the swarm knows which routes conflict.
    if (!in_the_way.empty()) return remove(in_the_way, deployment_.state);
    if (!command) return blame(spec.name, command.error().message);
    TRY(const bool must_wait, has_departing_writer(spec));
    if (must_wait) return Command();

    command->transition = move_to(deployment_.state).transition;
    command->transition->applied_steps = deployment_.applied_steps + 1;
    command->transition->warnings = std::move(warnings);
    return std::move(*command);
  }

  // ---- A rollback or an undo

  // It goes on after the failure of a dependency, because the stack is to return as far as it can.
  Outcome<size_t> count_due_steps() {
    std::set<std::string> unwritten;
    for (const DeploymentStep& step : deployment_.pending_steps()) unwritten.insert(step.service.spec.name);
    const auto is_awaited = [&](const StepDependency& dependency) {
      return unwritten.contains(dependency.service) || judge_.judge_dependency(dependency).is_open();
    };
    size_t count = 0;
    for (const DeploymentStep& step : deployment_.pending_steps()) {
      if (std::ranges::any_of(step.dependencies, is_awaited)) break;
      TRY(const bool must_wait, has_departing_writer(step.service.spec));
      if (must_wait) return 0;
      ++count;
    }
    return count;
  }

  Outcome<Command> go_back() {
    if (deployment_.undo)
      if (Command revised = revise_undo(context_, history_, input_.authorize); !revised.empty())
        return revised;
    if (const auto displaced = still_present(plan_.displaced); !displaced.empty())
      return remove(displaced, deployment_.state);
    if (plan_.home && !deployment_.home.find_run(HomeAction::kRestore)) {
      if (!deployment_.home.prior) return home_.wait();
      TRY(const bool must_wait, has_departing_task());
      return must_wait ? Command() : home_.begin(make_restore_run(history_, deployment_));
    }
    if (plan_.home && home_.is_awaited()) return home_.wait();
    if (deployment_.pending_steps().empty()) return conclude();
    TRY(const size_t count, count_due_steps());
    if (count == 0) return Command();
    Result<EarlierSpecs> written = write_earlier_specs(context_, history_, deployment_, count);
    if (!written) return std::unexpected(DeploymentFailure{written.error().message});
    TRY(Command command, sign(std::move(written->command), deployment_.state));
    if (deployment_.undo)
      command.transition->undone_steps = deployment_.undone_steps + written->step_count;
    else
      command.transition->applied_steps = deployment_.applied_steps + written->step_count;
    return command;
  }

  // ---- The result

  DeploymentState final_state(DeploymentResult result) const {
    if (!deployment_.is_active()) return deployment_.state;
    if (deployment_.undo) return DeploymentState::kRolledBack;
    return deployment_.is_atomic() && result == DeploymentResult::kSucceeded ? DeploymentState::kSucceeded
                                                                             : DeploymentState::kApplied;
  }

  // An older deployment never writes after a newer one has begun.
  Outcome<Command> make_last_write(Decision& decision) const {
    const DeploymentState state = final_state(decision.result);
    const bool may_write = deployment_.is_active() || history_.is_latest_deployment(deployment_);
    const std::vector<std::string> pruned = still_present(plan_.pruned);
    std::vector<std::string> returned = home_.list_returned_services();
    Command command = move_to(state);
    if (!decision.returning.empty() && may_write) {
      TRY(command,
          sign(return_to_newer_versions(context_, history_, deployment_, decision.returning), state));
      for (const std::string& name : decision.returning) returned.push_back(name_for_user(history_, name));
    }
    if (!returned.empty()) {
      decision.failure.message += "; the earlier version may be unable to read the newer one's data, so " +
                                  join(returned, ", ") + " has returned to the newer one";
      return command;
    }
    if (pruned.empty() || decision.result == DeploymentResult::kOpen) return move_to(state);
    if (decision.result == DeploymentResult::kSucceeded && may_write) return remove(pruned, state);
    decision.warnings.emplace_back(decision.result == DeploymentResult::kSucceeded
                                       ? "nothing was pruned, because a later deployment has begun"
                                       : "nothing was pruned, because the deployment has not succeeded");
    return move_to(state);
  }

  Outcome<Command> conclude() {
    Decision decision = judge_.decide_result();
    if (decision.calls_for_undo) return std::unexpected(std::move(decision.failure));
    // The home is observed only during the turn.
    const bool ends_turn = deployment_.is_active() && !deployment_.is_atomic() && !plan_.home;
    if (decision.result == DeploymentResult::kOpen && !ends_turn) return Command();
    if (std::optional<Command> last_run = home_.finish(decision)) return std::move(*last_run);

    Outcome<Command> command = make_last_write(decision);
    if (!command) {
      const std::string& cause = decision.failure.message;
      decision.result = DeploymentResult::kFailed;
      decision.failure.message = (cause.empty() ? "" : cause + "; ") + command.error().message;
      command = move_to(final_state(decision.result));
    }
    DeploymentTransition& transition = *command->transition;
    transition.result = decision.result;
    transition.warnings = std::move(decision.warnings);
    if (deployment_.undo) {
      command->author.restored_revision = plan_.restored_revision;
      transition.undo_error = std::move(decision.failure.message);
    } else {
      transition.failure = std::move(decision.failure);
    }
    return command;
  }

  const TurnInput& input_;
  const Context& context_;
  const Store& store_;
  const StackHistory& history_;
  const std::string& stack_;
  const StackDeployment& deployment_;
  const DeploymentPlan& plan_;  // the current one
  DeploymentJudge judge_;
  HomeTurn home_;
};

}  // namespace

Turn take_turn(const TurnInput& input) { return TurnTaker(input).take(); }

}  // namespace panal::stacks
