#include "sim/stacks/result_checker.h"

#include <fmt/format.h>

#include "model/cluster_state.h"
#include "sim/alerts/alert_daemon.h"

namespace panal::sim {

static constexpr Duration kDeploymentLimit = 10min, kDeploymentAlertLimit = 4min;
// The time in which the leader learns what the containers do.
static constexpr Duration kLeaderObservationTime = 2s;

static std::string name_outcome(DeployOutcome outcome) {
  static constexpr const char* kNames[] = {"open",   "succeeded",  "restored",
                                           "failed", "superseded", "abandoned"};
  return kNames[static_cast<size_t>(outcome)];
}

static bool is_deployment_problem(const Problem& problem) {
  return problem.kind == ProblemKind::kDeploymentFailed || problem.kind == ProblemKind::kDeploymentOverdue;
}

// Returns null until the leader has listed the problems after `since`.
static const std::vector<Problem>* find_problems_listed_after(SimWorld& world, MonoTime since) {
  const SimNode* leader = world.leader();
  return leader && leader->process->alerts->listed_at() > since ? &leader->process->alerts->problems()
                                                                : nullptr;
}

ResultChecker::ResultChecker(Operator& user, ContainerChecker& containers)
    : user_(user), world_(user.world), containers_(containers), on_event_(world_.on_event) {
  world_.on_event = [this](SimNode& node) {
    on_event_(node);
    observe();
  };
}

ResultChecker::~ResultChecker() { world_.on_event = on_event_; }

void ResultChecker::expect(bool holds, const std::string& otherwise) const {
  if (!holds) world_.violate("deployments: " + otherwise);
}

Submission& ResultChecker::submit(Submission submission) {
  static constexpr const char* kFlags[] = {"--atomic", "--wait", "--detach"};
  const std::string id = "deployment" + std::to_string(++submitted_);
  world_.note(fmt::format("deployments: {} is a {} {}: {}", id,
                          submission.is_rollback ? "rollback" : "deploy",
                          kFlags[static_cast<size_t>(submission.options.mode)], submission.file.describe()));
  if (!submission.is_rollback) containers_.allow_migration(submission.file);
  submission.started = world_.timeline.now;
  submission.is_migration_new = !containers_.has_any_migration_finished();
  submission.client = std::make_unique<StackClient>(
      user_, id, submission.is_rollback ? std::nullopt : std::optional(submission.file), submission.options);
  Submission& added = round_.emplace_back(std::move(submission));
  expect(world_.run_until([&] { return added.client->is_accepted(); }, kDeploymentLimit),
         "a deployment is not accepted");
  return added;
}

// ---- Outcomes

void ResultChecker::observe() {
  bool is_earlier_one_waiting = false;
  for (Submission& submission : round_) {
    if (submission.outcome != DeployOutcome::kOpen) continue;
    submission.has_begun = submission.has_begun || submission.client->has_begun();
    expect(!submission.has_begun || !is_earlier_one_waiting,
           "out of order: a deployment overtakes an earlier one");
    const Departure departure = submission.options.departure;
    is_earlier_one_waiting |=
        !submission.has_begun && departure != Departure::kWithdraws && departure != Departure::kInQueue;
    submission.outcome = submission.client->outcome();
    if (submission.outcome != DeployOutcome::kOpen) judge(submission);
  }
}

void ResultChecker::judge(Submission& submission) {
  const DeployOutcome outcome = submission.outcome;
  const StackFile& file = submission.file;
  world_.note("deployments: the outcome is " + name_outcome(outcome));
  if (outcome == DeployOutcome::kSucceeded) {
    std::string idle = containers_.find_idle_server(file);
    if (idle.empty() && !submission.is_rollback && file.has(ShopRole::kMigration)) {
      // A new one-time command counts like a server while it runs.
      const StackFile::Entry& migration = file.services.at(ShopRole::kMigration);
      if (migration.is_job || !submission.is_migration_new || !containers_.is_running(migration))
        idle = containers_.find_unfinished_migration(file, submission.started);
    }
    expect(idle.empty(), "false success: " + idle);
  }
  expect(submission.expected.contains(outcome),
         fmt::format("{} instead of {}: {}", name_outcome(outcome),
                     name_outcome(*submission.expected.begin()), submission.client->describe_failure()));
  if (outcome == DeployOutcome::kRestored && submission.options.mode == DeployMode::kAtomic) {
    const std::string idle = containers_.find_idle_server(working);
    expect(idle.empty(), "false restoration: " + idle);
  }
  const bool is_sound = submission.expected.contains(DeployOutcome::kSucceeded);
  if (is_sound) working = file;
}

bool ResultChecker::have_all_ended() const {
  return std::ranges::all_of(round_, [](const Submission& submission) {
    return submission.outcome != DeployOutcome::kOpen && submission.client->has_exited();
  });
}

std::vector<std::string> ResultChecker::end_round() {
  expect(world_.run_until([this] { return have_all_ended(); }, kDeploymentLimit),
         "a deployment does not end");
  std::vector<std::string> names;
  std::optional<std::string> unreported;  // the failing service
  for (const Submission& submission : round_) {
    names.push_back(name_outcome(submission.outcome));
    if (submission.outcome == DeployOutcome::kAbandoned) continue;
    unreported.reset();
    if (submission.outcome == DeployOutcome::kSucceeded) {
      has_unreceived_failure_ = false;
    } else if (!submission.client->has_received_result()) {
      has_unreceived_failure_ = true;
      if (!submission.expected.contains(DeployOutcome::kSucceeded)) unreported = submission.failing_service;
    }
  }
  // A client's destructor may run the world, which observes the round.
  (void)std::list(std::move(round_));
  if (unreported) wait_for_alert(*unreported, kDeploymentAlertLimit);
  if (!has_unreceived_failure_) check_no_problem();
  return names;
}

// ---- Alerts

void ResultChecker::wait_for_alert(const std::string& failing_service, Duration limit) {
  const MonoTime start = world_.timeline.now;
  // The alert about an earlier failure may not be resolved yet, so the problem must be a current one.
  const auto is_alerted = [&](const Problem& problem) {
    return (is_deployment_problem(problem) || problem.object == "service/" + failing_service) &&
           world_.receiver.is_firing(problem.kind, problem.object);
  };
  const auto has_alert = [&] {
    const std::vector<Problem>* problems = find_problems_listed_after(world_, start);
    return problems && std::ranges::any_of(*problems, is_alerted);
  };
  expect(world_.run_until(has_alert, limit), "no alert for a failed or overdue deployment without a client");
}

void ResultChecker::check_no_problem() {
  const MonoTime start = world_.timeline.now;
  if (!world_.run_until([&] { return find_problems_listed_after(world_, start); }, kDeploymentAlertLimit))
    return expect(false, "no leader lists the problems");
  for (const Problem& problem : *find_problems_listed_after(world_, start))
    expect(!is_deployment_problem(problem), "false problem: " + problem.message);
}

// ---- The stack

void ResultChecker::settle() {
  if (!world_.violation().empty()) return;
  const Store& store = user_.store;
  const std::string stored = describe_stored_stack(store);
  expect(stored == working.describe(), "wrong stack: " + stored + " instead of " + working.describe());
  const auto has_settled = [&]() -> std::string {
    std::string reason = containers_.find_idle_server(working);
    if (reason.empty()) reason = containers_.find_leftover(working);
    if (working.has(ShopRole::kMigration) &&
        containers_.is_running(working.services.at(ShopRole::kMigration)))
      reason = "the migration still runs";
    for (const std::string& id : store.indexes.services_by_stack(kShopStack))
      if (const Service& service = *store.service(id); has_unfinished_update(service))
        reason = "the update of " + service.spec.name + " has not finished";
    return reason.empty() ? "" : "deployments: the stack does not settle: " + reason;
  };
  user_.wait_for(has_settled, kDeploymentLimit);
  world_.run_for(kLeaderObservationTime);
}

}  // namespace panal::sim
