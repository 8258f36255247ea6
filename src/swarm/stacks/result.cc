#include "swarm/stacks/result.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "base/check.h"
#include "model/cluster_state.h"
#include "store/stack_revisions.h"
#include "swarm/orchestrator/replica_count.h"
#include "swarm/spec/restart_policy.h"
#include "swarm/stacks/going_back.h"
#include "swarm/stacks/home_progress.h"
#include "swarm/stacks/task_progress.h"
#include "swarm/verdict/release_evidence.h"

namespace panal::stacks {

struct DeploymentJudge::Member {
  enum class Role {
    kChanged,
    kUnchanged,
    kAlreadyDown,  // and unchanged
    kRolledBack,   // by the swarm. The judgment is that of the previous spec.
    kReplaced,     // by another request
    kRemoved,      // by another request
  };
  std::string name;
  Role role = Role::kChanged;
  Judgment judgment = {};
  const Service* service = nullptr;
  const HomeService* at_home = nullptr;
  bool may_return = false;      // to the version that a rollback or an undo has replaced
  bool follows_return = false;  // It is at home, and has such a version that keeps running.
};

static Judgment make_failure(const std::string& service, std::string message) {
  return {.verdict = Judgment::Verdict::kFailed, .failure = {std::move(message), service}};
}

static DeploymentFailure describe_rolled_back(const Store& store, const Service& service, WallTime since) {
  return describe_service_failure(store, service, "its update was rolled back: " + service.update->message,
                                  since);
}

DeploymentJudge::DeploymentJudge(const Store& store, const StackHistory& history,
                                 const StackDeployment& deployment, ReadReports read_reports, WallTime now,
                                 WallTime term_start)
    : store_(store),
      history_(history),
      deployment_(deployment),
      plan_(deployment.current_plan()),
      read_reports_(std::move(read_reports)),
      now_(now),
      term_start_(term_start),
      must_complete_(find_awaited_completions(history)),
      started_(deployment.started),
      settled_(deployment.started),
      deadline_(deployment.deadline) {
  // The deadline may be unset, may have passed without a leader, or may stem from a clock that was wrong.
  if (deployment.state == DeploymentState::kSending)
    deadline_ = std::max(deployment.last_request, term_start) + kProgressTimeout;
  else if (deadline_ <= term_start || deadline_ > now + kProgressTimeout)
    deadline_ = now + kProgressTimeout;

  for (const RecordedSpec& recorded : history.specs)
    if (recorded.last_revision == 0 && recorded.first_revision > deployment.base_revision)
      changed_.insert(recorded.spec.name);
  for (const std::string& name : written_services()) {
    const Service* service = find_stack_service(store, history.meta.id, name);
    if (!service) continue;
    if (is_job(service->spec.mode) && !plan_.restored_revision) changed_.insert(name);  // It runs again.
    const Duration monitor = clamped_duration(effective_update_config(*service).monitor);
    for (const std::string& id : store.indexes.tasks_by_service(service->meta.id)) {
      const ClusterTask& task = *store.task(id);
      if (task.attempt > 0 || task.meta.created < deployment.started) continue;
      const bool is_starting =
          should_run(task) && task.started_at == WallTime{} && is_task_in_progress(store, task, now);
      started_ = std::max(started_, is_starting ? now : task.started_at);
      settled_ = std::max({settled_, started_, std::min(now, task.started_at + monitor)});
    }
  }
}

std::vector<std::string> DeploymentJudge::written_services() const {
  std::set<std::string> names(plan_.judged.begin(), plan_.judged.end());
  // A release before 0.18.0 has not listed them.
  if (!plan_.restored_revision)
    for (const DeploymentStep& step : plan_.steps) names.insert(step.service.spec.name);
  for (const DeploymentStep& step : deployment_.pending_steps()) names.erase(step.service.spec.name);
  if (deployment_.has_plan()) return {names.begin(), names.end()};

  names = changed_;
  for (const std::string& id : plan_.pruned)
    if (const Service* pruned = store_.service(id)) names.erase(pruned->spec.name);
  return {names.begin(), names.end()};
}

bool DeploymentJudge::is_changed(const std::string& name) const { return changed_.contains(name); }

// A step leaves no rollback of an earlier deployment in the service's status.
bool DeploymentJudge::is_rolled_back(const Service& service) const {
  return !plan_.restored_revision && is_rolling_back(service) && is_changed(service.spec.name);
}

// An atomic deployment has the turn, so what others change is meant to join it, unless that is the image.
bool DeploymentJudge::is_replaced(const Service& service) const {
  const std::string& name = service.spec.name;
  const RecordedSpec* current = history_.find_current(name);
  const Revision* origin = current ? history_.find(current->first_revision) : nullptr;
  if (!is_changed(name) || !origin || origin->deployment == deployment_.id || !deployment_.has_plan())
    return false;
  if (deployment_.is_atomic() && origin->cause == RevisionCause::kServiceRollback) return false;
  for (const RecordedSpec& written : std::views::reverse(history_.specs)) {
    const Revision* revision = history_.find(written.first_revision);
    const bool is_own = revision && revision->deployment == deployment_.id;
    if (written.spec.name != name || (!is_own && written.first_revision > deployment_.base_revision))
      continue;
    const ContainerSpec &wanted = written.spec.task.container, &actual = service.spec.task.container;
    return deployment_.is_atomic() ? wanted.image != actual.image : wanted != actual;
  }
  return true;
}

bool DeploymentJudge::has_timed_out() const {
  return plan_.timeout_seconds > 0 &&
         now_ - deployment_.started >= std::chrono::seconds(plan_.timeout_seconds);
}

Judgment DeploymentJudge::with_deadlines(Judgment judgment, const std::string& service) {
  if (!judgment.is_open()) return judgment;
  const bool was_down = !is_changed(service) && std::ranges::count(deployment_.already_down, service) > 0;
  WallTime deadline = deadline_;
  if (judgment.awaiting == Awaiting::kPlacement)
    deadline = std::min(deadline, std::max(judgment.time, deployment_.started) + kShortTimeout);
  else if (judgment.awaiting == Awaiting::kRecovery && was_down)
    deadline = std::min(deadline, settled_ + kShortTimeout);

  if (has_timed_out()) {
    judgment.failure.message =
        fmt::format("the timeout of {}s has passed: {}", plan_.timeout_seconds, judgment.failure.message);
  } else if (judgment.is_progressing() || now_ < deadline || !has_elapsed(now_, term_start_, kTermGrace)) {
    has_seen_wait_ = true;
    has_seen_progress_ |= judgment.is_progressing();
    if (judgment.awaiting == Awaiting::kMonitor)
      next_monitor_end_ = std::min(next_monitor_end_.value_or(judgment.time), judgment.time);
    return judgment;
  }
  judgment.verdict = Judgment::Verdict::kFailed;
  return judgment;
}

WallTime DeploymentJudge::next_deadline() const {
  return has_seen_progress_ && deadline_ < now_ + kProgressTimeout - 1min ? now_ + kProgressTimeout
                                                                          : deadline_;
}

Judgment DeploymentJudge::judge_member(const Service& service, std::optional<Goal> goal) {
  const std::string& name = service.spec.name;
  const bool is_own = stack_of(service.spec.labels) == history_.meta.id;
  const WallTime since = goal || !is_own || is_changed(name) ? started_ : settled_;
  TaskReports reports = read_reports_(service);
  if (plan_.ignores_ports) reports.ports = {};
  return with_deadlines(judge(store_, service, reports,
                              goal ? *goal : choose_goal(store_, service, must_complete_), since, now_),
                        name);
}

Judgment DeploymentJudge::judge_dependency(const StepDependency& dependency) {
  const std::string& name = dependency.service;
  if (const HomeService* at_home = plan_.home ? find_home_service(history_, name) : nullptr) {
    const auto found = deployment_.home.verdicts.find(at_home->name);
    const HomeVerdict verdict = found == deployment_.home.verdicts.end() ? HomeVerdict() : found->second;
    return with_deadlines(to_judgment(history_, at_home->name, verdict,
                                      dependency.must_complete ? Goal::kFinish : Goal::kStart),
                          name);
  }
  const Service* service = find_stack_service(store_, history_.meta.id, name);
  if (!service) return make_failure(name, "service " + name + ": another request has removed it");
  if (is_rolled_back(*service))
    return {.verdict = Judgment::Verdict::kFailed,
            .failure = describe_rolled_back(store_, *service, deployment_.started)};
  if (dependency.must_complete && service->spec.mode == ServiceMode::kGlobalJob)
    if (const auto placed = check_global_placement(store_, nullptr, service->spec); !placed)
      return make_failure(name, "service " + name + ": " + placed.error().message);
  return judge_member(*service, dependency.must_complete ? Goal::kFinish : Goal::kStart);
}

// New content of a secret or config also updates the services that the file does not have. Returns by ID
// whether each user still has that content, which it loses if the swarm rolls it back.
static std::map<std::string, bool> find_content_users(const Store& store, const StackHistory& history,
                                                      const StackDeployment& deployment) {
  std::map<std::string, bool> users;
  const auto add_users = [&](const std::string& version, bool is_new) {
    for (const Index* index : {&store.indexes.services_by_secret, &store.indexes.services_by_config})
      for (const std::string& id : (*index)(version)) users[id] = is_new;
  };
  std::set<std::string> names;
  for (const ReplacedVersion& replaced : history.replaced_versions)
    if (replaced.last_revision >= deployment.base_revision) {
      names.insert(replaced.name);
      add_users(replaced.successor_id, true);
    }
  for (const ReplacedVersion& replaced : history.replaced_versions)
    if (names.contains(replaced.name)) add_users(replaced.id, false);
  return users;
}

static bool has_checkpoint(const HomeProgress& progress, const std::string& service) {
  const HomeRun* run = progress.find_run(HomeAction::kRestore);
  return run &&
         std::ranges::any_of(std::array{&run->data.with_data, &run->data.without_data, &run->data.staying},
                             [&](const auto* names) { return std::ranges::count(*names, service) > 0; });
}

// A one-time command counts as changed, because it runs again.
void DeploymentJudge::add_home_members(std::vector<Member>& members) {
  using enum Member::Role;
  using Condition = PriorService::Condition;
  const RecordedHome *current = history_.current_home(), *newer = find_newer_home(history_, deployment_);
  if (!plan_.home || !current) return;
  // A rollback to the current revision may have replaced only the data.
  const HomeRun* run = deployment_.home.find_run(HomeAction::kRestore);
  const bool has_exchanged = !deployment_.undo && run && !run->data.with_data.empty();
  const RecordedHome* before = newer || !has_exchanged ? newer : current;
  const std::set<std::string> changed = find_changes_at_home(
      history_, newer ? newer->last_revision : deployment_.base_revision, history_.latest());
  // A rollback starts or recreates the containers that are down, so it must show that they work.
  const bool is_rollback = plan_.restored_revision && !deployment_.undo;
  for (const auto& [service, verdict] : deployment_.home.verdicts) {
    const HomeService* at_home = current->release.find(service);
    if (!at_home) continue;
    const std::string name = scope_home_service(history_, service);
    const Condition prior = find_prior_service(deployment_.home, service).condition;
    const Member::Role role = changed.contains(service) || prior == Condition::kFinished ? kChanged
                              : prior == Condition::kDown && !is_rollback                ? kAlreadyDown
                                                                                         : kUnchanged;
    // A rollback may also break an unchanged service, by returning its data.
    const bool is_affected = changed.contains(service) || (is_rollback && prior == Condition::kRunning);
    const HomeService* replaced = before && is_affected ? before->release.find(service) : nullptr;
    const bool had_failed =
        deployment_.undo ? deployment_.failure.service == name : prior == Condition::kDown;
    // The home has decided about the services of a checkpoint.
    const bool is_decided = deployment_.undo && has_checkpoint(deployment_.home, service);
    // Another image may also have migrated a database outside the project.
    const bool has_data =
        replaced && !is_decided && (uses_storage(*replaced) || replaced->image_id != at_home->image_id);
    members.push_back({.name = name,
                       .role = role,
                       .judgment = with_deadlines(to_judgment(history_, service, verdict), name),
                       .at_home = at_home,
                       .may_return = has_data && !had_failed && !verdict.containers.empty(),
                       .follows_return = replaced && !is_one_time_at_home(*before, *replaced)});
  }
}

std::vector<DeploymentJudge::Member> DeploymentJudge::judge_members() {
  using enum Member::Role;
  std::vector<Member> members;
  add_home_members(members);
  const std::vector<std::string> names = written_services();
  for (const std::string& name : names) {
    const Service* service = find_stack_service(store_, history_.meta.id, name);
    Member& member = members.emplace_back(Member{name});
    if (!service) {
      member = {name, kRemoved, make_failure(name, "service " + name + ": another request has removed it")};
    } else if (is_replaced(*service)) {
      member = {
          name, kReplaced,
          make_failure(name, "another request has updated service " + name + " before it was verified")};
    } else {
      const bool was_down = std::ranges::count(deployment_.already_down, name) > 0;
      member.role = is_rolled_back(*service) ? kRolledBack
                    : is_changed(name)       ? kChanged
                    : was_down               ? kAlreadyDown
                                             : kUnchanged;
      member.judgment = judge_member(*service);
      member.service = service;
      member.may_return = plan_.restored_revision && find_newer_version(history_, deployment_, name);
    }
  }
  if (plan_.restored_revision || !deployment_.pending_steps().empty()) return members;

  for (const auto& [id, has_new_content] : find_content_users(store_, history_, deployment_)) {
    const Service& service = *store_.service(id);
    const bool has_lost_it = is_rolling_back(service) && service.update->started >= deployment_.started;
    if (!is_job(service.spec.mode) && std::ranges::count(plan_.pruned, id) == 0 &&
        !std::ranges::binary_search(names, service.spec.name) && (has_new_content || has_lost_it))
      members.push_back(
          {service.spec.name, has_new_content ? kChanged : kRolledBack, judge_member(service), &service});
  }
  return members;
}

std::optional<DeploymentFailure> DeploymentJudge::find_early_failure() {
  std::vector<Member> members = judge_members();
  std::erase_if(members, [](const Member& member) {
    return member.role == Member::Role::kUnchanged || member.role == Member::Role::kAlreadyDown;
  });
  Decision decision = decide_forward(members);
  return decision.calls_for_undo ? std::optional(std::move(decision.failure)) : std::nullopt;
}

// The first row that applies to any service decides.
Decision DeploymentJudge::decide_forward(const std::vector<Member>& members) const {
  using enum Member::Role;
  using enum DeploymentResult;
  const auto find = [&members](std::initializer_list<Member::Role> roles, bool (Judgment::*test)() const) {
    const auto found = std::ranges::find_if(members, [&](const Member& member) {
      return std::ranges::count(roles, member.role) > 0 && (!test || (member.judgment.*test)());
    });
    return found == members.end() ? nullptr : &*found;
  };
  const Member* rolled_back = find({kRolledBack}, nullptr);
  const auto describe_rollback = [&] {
    return describe_rolled_back(store_, *rolled_back->service, deployment_.started);
  };
  const bool is_atomic = deployment_.is_atomic();

  if (const Member* gone = find({kRemoved}, nullptr))
    return {is_atomic ? kFailed : kSuperseded, gone->judgment.failure, is_atomic};
  if (const Member* replaced = find({kReplaced}, nullptr); replaced && !is_atomic)
    return {kSuperseded, replaced->judgment.failure};
  if (const Member* failed = find({kChanged, kRolledBack}, &Judgment::has_failed))
    return {kFailed, failed->judgment.failure, is_atomic};
  if (rolled_back && is_atomic) return {kFailed, describe_rollback(), true};
  if (find({kChanged, kRolledBack}, &Judgment::is_open)) return {kOpen};
  if (const Member* failed = find({kUnchanged}, &Judgment::has_failed))
    return {kFailed, failed->judgment.failure, is_atomic};
  if (find({kUnchanged, kAlreadyDown}, &Judgment::is_open)) return {kOpen};
  if (const Member* replaced = find({kReplaced}, nullptr)) return {kSuperseded, replaced->judgment.failure};
  if (const Member* down = find({kAlreadyDown}, &Judgment::has_failed)) {
    Decision decision{kFailed, down->judgment.failure};
    decision.failure.message += "; the service is unchanged and was already down";
    return decision;
  }
  if (rolled_back) return {kRestored, describe_rollback()};
  return succeed(members);
}

// A service is new until a deployment that has added it has succeeded.
static uint64_t find_settled_revision(const StackHistory& history, const StackDeployment& deployment) {
  uint64_t revision = deployment.base_revision;
  for (auto i = static_cast<size_t>(&deployment - history.deployments.data()); i > 0; --i) {
    const StackDeployment& earlier = history.deployments[i - 1];
    if (earlier.result != DeploymentResult::kFailed || earlier.plan.pruned.empty()) break;
    revision = std::min(revision, earlier.base_revision);
  }
  return revision;
}

// Returns the name of a service that the deployment removes although it ran, or an empty string.
static std::string find_pruned_server(const Store& store, const StackHistory& history,
                                      const StackDeployment& deployment) {
  for (const auto& [name, recorded] : history.specs_of(deployment.base_revision)) {
    const Service* service = find_stack_service(store, history.meta.id, name);
    const bool is_displaced = !service && recorded->evidence && !recorded->evidence->has_finished;
    const bool is_pruned = service && std::ranges::count(deployment.plan.pruned, service->meta.id) > 0 &&
                           count_replicas(store, *service).running > 0;
    if (!is_job(recorded->spec.mode) && (is_displaced || is_pruned)) return name;
  }
  return {};
}

// The same for the containers at home.
static std::string find_obsolete_server(const Store& store, const StackHistory& history,
                                        const StackDeployment& deployment) {
  for (const std::string& name : find_obsolete_at_home(history, deployment))
    if (find_prior_service(deployment.home, name).condition == PriorService::Condition::kRunning &&
        !find_stack_service(store, history.meta.id, scope_home_service(history, name)))
      return scope_home_service(history, name);
  return {};
}

static bool may_be_running_command(const Store& store, const Service& service) {
  return service.spec.task.restart.condition == RestartCondition::kNone && service.spec.ports.empty() &&
         !has_checked_ports(store, service) && count_replicas(store, service).running > 0;
}

// A new server that has quit looks like a one-time command, so it must not take the place of one that ran.
Decision DeploymentJudge::succeed(const std::vector<Member>& members) const {
  CHECK(std::ranges::all_of(members, &Judgment::is_verified, &Member::judgment));
  Decision decision{DeploymentResult::kSucceeded};
  const auto settled = history_.specs_of(find_settled_revision(history_, deployment_));
  for (const Member& member : members) {
    const std::string subject = "service " + name_for_user(history_, member.name);
    const Service* service = find_stack_service(store_, history_.meta.id, member.name);
    const HomeService* at_home = member.at_home;
    const ServicePorts ports =
        service && plan_.ignores_ports ? read_reports_(*service).ports : ServicePorts{};
    if (ports.fault && (ports.fault->is_suspect || ports.is_failing()))
      decision.warnings.push_back(subject + ": " + describe_port_fault(*ports.fault, "task"));
    const bool may_be_command = service && may_finish(service->spec) && !must_complete_.contains(member.name);
    const bool is_new =
        at_home ? !deployment_.home.prior->contains(at_home->name) : !settled.contains(member.name);
    if (!member.judgment.has_finished) {
      if (is_new && may_be_command && may_be_running_command(store_, *service))
        decision.warnings.push_back(subject +
                                    " still runs, so it counts as a server and its exit is not awaited; if "
                                    "it is a one-time command, give it the mode replicated-job");
      continue;
    }
    const auto is_known_command = [&] {
      return is_changed(member.name) ? choose_goal(store_, *service, must_complete_) == Goal::kFinish
                                     : is_one_time_command(history_, *history_.find_current(member.name));
    };
    if (at_home ? is_one_time_at_home(*history_.current_home(), *at_home)
                : !may_be_command || (!is_new && is_known_command()))
      continue;

    const std::string exit =
        at_home ? "its container has exited with code 0" : "its tasks have exited with code 0";
    const auto find_server = at_home ? find_obsolete_server : find_pruned_server;
    const std::string server =
        is_new && deployment_.is_awaited() ? find_server(store_, history_, deployment_) : "";
    if (!server.empty())
      return {DeploymentResult::kFailed,
              {fmt::format("{}: {}, but it may replace {}: if it is a one-time command, {}", subject, exit,
                           name_for_user(history_, server),
                           at_home ? "stop that service first" : "give it the mode replicated-job"),
               member.name},
              deployment_.is_atomic()};
    decision.warnings.push_back(subject + " is not running: " + exit +
                                (at_home ? "" : ", and its restart policy accepts that"));
  }
  return decision;
}

// It awaits each service that could return to its newer version, even once another has failed.
Decision DeploymentJudge::decide_going_back(const std::vector<Member>& members) const {
  Decision decision{deployment_.undo ? DeploymentResult::kRestored : DeploymentResult::kSucceeded};
  const Member* failed = nullptr;
  const bool are_changes_open = std::ranges::any_of(members, [](const Member& member) {
    return member.role == Member::Role::kChanged && member.judgment.is_open();
  });
  bool is_open = false;
  for (const Member& member : members) {
    const bool is_own = member.role == Member::Role::kChanged || member.role == Member::Role::kUnchanged;
    if (!is_own && !deployment_.undo) return {DeploymentResult::kSuperseded, member.judgment.failure};
    if (!is_own) continue;
    const bool may_return = !has_timed_out() && member.may_return;
    if (may_return && member.judgment.is_open()) return {DeploymentResult::kOpen};
    is_open |= member.judgment.is_open();
    if (!member.judgment.has_failed() || (member.role == Member::Role::kUnchanged && are_changes_open))
      continue;
    if (may_return && member.at_home) decision.returning_at_home.push_back(member.at_home->name);
    if (may_return && !member.at_home) decision.returning.push_back(member.name);
    if (may_return || !failed) failed = &member;
  }
  // A failed rollback leaves the release that worked, and no mixture.
  for (const Member& member : members)
    if (!deployment_.undo && !decision.returning_at_home.empty() && member.follows_return &&
        std::ranges::count(decision.returning_at_home, member.at_home->name) == 0)
      decision.returning_at_home.push_back(member.at_home->name);
  const HomeRun* restoration = deployment_.home.find_run(HomeAction::kRestore);
  const std::string error = restoration ? restoration->error : "";
  if (!failed && (is_open || error.empty())) return is_open ? Decision{DeploymentResult::kOpen} : decision;
  decision.result = DeploymentResult::kFailed;
  if (failed) decision.failure = failed->judgment.failure;
  // After an error, the services that have not started are not the cause.
  if (!error.empty()) decision.failure.message = error;
  return decision;
}

// The exit code of a rollback promises that the previous version runs.
Decision DeploymentJudge::decide_stopped() {
  const Service* service = find_stack_service(store_, history_.meta.id, deployment_.failure.service);
  if (!service || !is_rolled_back(*service)) return {DeploymentResult::kFailed};
  const Judgment judgment = judge_member(*service);
  return {judgment.is_verified() ? DeploymentResult::kRestored
          : judgment.is_open()   ? DeploymentResult::kOpen
                                 : DeploymentResult::kFailed};
}

Decision DeploymentJudge::decide_result() {
  if (deployment_.state == DeploymentState::kSuperseded) return {DeploymentResult::kSuperseded};
  if (deployment_.state == DeploymentState::kStopped) return decide_stopped();
  // A manager before 0.18.0 has ended it.
  if (!deployment_.is_active() && deployment_.is_atomic())
    return {deployment_.state == DeploymentState::kSucceeded ? DeploymentResult::kSucceeded
                                                             : DeploymentResult::kFailed};
  CHECK(deployment_.pending_steps().empty());
  // The home prunes only after a success, which can then no longer be undone.
  if (!deployment_.undo && deployment_.home.find_run(HomeAction::kPrune))
    return {DeploymentResult::kSucceeded};
  const std::vector<Member> members = judge_members();
  const Decision decision = plan_.restored_revision ? decide_going_back(members) : decide_forward(members);
  CHECK(!decision.calls_for_undo ||
        (decision.result == DeploymentResult::kFailed && deployment_.is_atomic()));
  return decision;
}

}  // namespace panal::stacks
