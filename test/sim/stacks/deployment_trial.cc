#include "sim/stacks/deployment_trial.h"

#include "model/cluster_state.h"
#include "sim/stacks/disturbances.h"
#include "sim/stacks/releases.h"
#include "swarm/control/lookup.h"
#include "swarm/control/secrets.h"

namespace panal::sim {

namespace {

constexpr Duration kTrialWaitLimit = 10min, kOverdueAlertLimit = 20min;

std::vector<SimNode*> find_active_nodes(const Operator& user) {
  std::vector<SimNode*> nodes;
  for (const auto& node : user.world.nodes)
    if (const Node* stored = user.store.node(node->node_id());
        stored && stored->spec.availability == Availability::kActive)
      nodes.push_back(node.get());
  return nodes;
}

class DeploymentTrial {
  using enum ShopRole;
  using enum DeployOutcome;
  using Changes = Releases::Changes;
  using Direction = ContainerChecker::Direction;

 public:
  DeploymentTrial(Operator& user, Random random)
      : user_(user),
        world_(user.world),
        random_(random),
        releases_(random_.fork(1)),
        containers_(world_, user.store),
        results_(user, containers_),
        disturbances_(user, containers_, results_, random_.fork(2),
                      std::bind_front(&DeploymentTrial::note, this)),
        working_(results_.working) {}

  std::vector<std::string> run() && {
    world_.note("---- deployments");
    create_stack();
    if (can_continue()) run_scenario();
    if (can_continue() && !run_last_scenario()) run_scenario();
    return std::move(steps_);
  }

 private:
  bool can_continue() const { return world_.violation().empty(); }
  void note(const std::string& step) {
    world_.note("deployments: " + step);
    steps_.push_back("deployment: " + step);
  }
  void expect_none(const std::string& rule, const std::string& problem) const {
    if (!problem.empty()) world_.violate("deployments: " + rule + ": " + problem);
  }

  void run_scenario() {
    const uint64_t roll = random_.below(100);
    if (roll < 25) return undo_broken_release();
    if (roll < 43) return fail_without_undo();
    if (roll < 60) return roll_back_sound_release();
    if (roll < 68) return remove_and_deploy();
    if (roll < 80) return queue_releases();
    if (roll < 84 && working_.has(kMigration)) return exceed_timeout();
    deploy_sound_release(releases_.next(working_));
  }

  // These leave a stack that no file describes. Returns false if none has run.
  bool run_last_scenario() {
    const uint64_t roll = random_.below(100);
    const bool waits_for_data = working_.layout.data && !working_.layout.web_dependencies.empty();
    if (roll < 20 && waits_for_data)
      refuse_newer_data();
    else if (roll >= 20 && roll < 35 && working_.has(kWorker))
      deploy_beside_down_service();
    else if (roll == 99 && working_.has(kMigration))
      hang_migration();
    else
      return false;
    return true;
  }

  // ---- Rounds

  DeployMode draw_plain_mode() { return random_.chance(0.6) ? DeployMode::kWait : DeployMode::kDetach; }
  DeployMode draw_mode() { return random_.chance(0.5) ? DeployMode::kAtomic : draw_plain_mode(); }
  DeployOptions draw_options(DeployMode mode) {
    return {.mode = mode,
            .departure = random_.chance(0.3) ? Departure::kAfterSending : Departure::kNever,
            .has_rival = random_.chance(0.1)};
  }

  Submission& begin_round(Submission submission) {
    containers_.begin_round();
    containers_.expect_order(submission.file,
                             submission.is_rollback ? Direction::kRestored : Direction::kForward);
    return results_.submit(std::move(submission));
  }

  void end_round() {
    for (const std::string& outcome : results_.end_round()) note(outcome);
  }

  void run_round(Submission submission) {
    begin_round(std::move(submission));
    disturbances_.inject();
    end_round();
  }

  void disturb(Submission& submission) {
    const bool is_editable = is_intact_ && submission.options.mode == DeployMode::kAtomic;
    if (disturbances_.inject(is_editable ? &submission : nullptr)) previous_.reset();
  }

  // ---- Deployments

  void set_worker_label(const std::string& value) {
    user_.update_node(*worker_node_, [&](NodeSpec& spec) { spec.labels[kWorkerNodeLabel] = value; });
  }

  void create_stack() {
    const std::vector<SimNode*> nodes = find_active_nodes(user_);
    worker_node_ = random_.pick(nodes);
    const SimNode* data_node = random_.pick(nodes);
    const StackFile file = releases_.first(user_.store.node(data_node->node_id())->description.hostname);
    if (file.has(kWorker)) set_worker_label("yes");
    if (random_.chance(0.06)) undo_first_release(file);
    deploy_new_stack(file);
  }

  void deploy_new_stack(const StackFile& file) {
    containers_.forget_migrations();
    deploy_sound_release(file);
    previous_.reset();
  }

  void undo_first_release(StackFile file) {
    note("the first release is broken");
    releases_.set_program(file, kWeb, "crashing");
    run_round({file, draw_options(DeployMode::kAtomic), {kRestored}});
    if (!user_.store.indexes.services_by_stack(kShopStack).empty())
      expect_none("wrong stack", "the undo of the first release leaves a service");
    user_.wait_for([this] { return containers_.find_leftover(working_); }, kTrialWaitLimit);
  }

  void deploy_sound_release(StackFile file) {
    previous_ = working_;
    Submission& submission = begin_round({std::move(file), draw_options(draw_mode()), {kSucceeded}});
    disturb(submission);
    end_round();
    results_.settle();
    is_intact_ = true;
  }

  void remove_and_deploy() {
    note("stack rm");
    for (const auto& [role, entry] : working_.services) user_.remove_service(entry.name);
    StackFile file = releases_.next(working_);
    releases_.set_program(file, kWeb, "app");
    is_intact_ = false;
    deploy_new_stack(file);
  }

  Submission draw_broken_release(DeployMode mode, Changes changes, ShopRole& broken) {
    Submission submission{releases_.next(working_, changes), draw_options(mode)};
    broken = releases_.break_service(submission.file, working_, mode != DeployMode::kDetach);
    submission.expected = {mode == DeployMode::kAtomic ? kRestored : kFailed};
    submission.failing_service = submission.file.services[broken].name;
    note("broken: " + program_of(submission.file.services[broken]));
    return submission;
  }

  void disturb_broken_release(Submission& submission, ShopRole broken) {
    const bool has_closed_port = program_of(submission.file.services[broken]) == "silent";
    if (broken == kWeb && random_.chance(has_closed_port ? 0.7 : 0.2))
      disturbances_.crash_leader_after_stop(working_.services[kWeb]);
    else
      disturb(submission);
  }

  void undo_broken_release() {
    ShopRole broken = kWeb;
    // An undo takes back an earlier failure only for the services that its own file has.
    const Changes changes = is_intact_ ? Changes::kAny : Changes::kOnlyImages;
    Submission& submission = begin_round(draw_broken_release(DeployMode::kAtomic, changes, broken));
    // The service that has failed goes back at once if a migration is still running.
    const bool may_migrate_beside_web =
        working_.has(kMigration) && std::ranges::count(working_.layout.web_dependencies, kMigration) == 0;
    if (!may_migrate_beside_web)
      containers_.expect_order(working_, Direction::kRestored);
    else if (!is_intact_)
      containers_.ignore_order();  // The undo may start an image that the broken file has too.
    disturb_broken_release(submission, broken);
    end_round();
    results_.settle();
    is_intact_ = true;
  }

  void fail_without_undo() {
    if (random_.chance(0.3)) return undo_after_plain_failure();
    ShopRole broken = kWeb;
    Submission& submission = begin_round(draw_broken_release(draw_plain_mode(), Changes::kNoMode, broken));
    const StackFile file = submission.file;
    const DeployMode mode = submission.options.mode;
    const bool may_roll_back = broken == kDatabase && file.layout.rolls_database_back;
    if (may_roll_back) submission.expected.insert(kRestored);
    disturb_broken_release(submission, broken);
    end_round();
    if (mode == DeployMode::kWait) check_nothing_is_lost(file);

    is_intact_ = false;
    if (!may_roll_back && random_.chance(0.6)) {
      note("a rollback follows a failure");
      roll_back(working_);
    } else {
      note("a sound release follows a failure");
      deploy_sound_release(releases_.next(working_));
    }
    previous_.reset();
  }

  // An awaited deployment that fails removes only the services whose places it has needed.
  void check_nothing_is_lost(const StackFile& file) {
    const auto is_omitted = [&](ShopRole role) {
      return working_.has(role) &&
             (!file.has(role) || file.services.at(role).name != working_.services[role].name);
    };
    std::vector<ShopRole> kept = {kWorker, kExtra};
    if (!control::find_service(user_.store, file.services.at(kWeb).name)) kept.push_back(kWeb);
    for (const ShopRole role : kept)
      if (is_omitted(role))
        expect_none("pruned before the success", containers_.find_idle_server(working_, role));
    if (can_continue() && count_kept_snapshots(user_.store) < working_.kept_snapshots)
      expect_none("pruned before the success", "the volume keeps fewer snapshots");
  }

  void undo_after_plain_failure() {
    note("a plain one has failed before");
    StackFile file = releases_.next(working_, Changes::kOnlyImages);
    releases_.set_program(file, kWeb, "crashing");
    const std::string web = file.services[kWeb].name;
    begin_round({.file = file,
                 .options = draw_options(draw_plain_mode()),
                 .expected = {kFailed},
                 .failing_service = web});
    disturbances_.inject();
    end_round();
    const auto has_failed = [&]() -> std::string {
      const std::string idle = containers_.find_idle_server(file, kDatabase);
      return idle.empty() ? containers_.find_unfinished_migration(file, MonoTime()) : idle;
    };
    user_.wait_for(has_failed, kTrialWaitLimit);
    if (!can_continue()) return;

    // An earlier version may be unable to read what the database has written since.
    if (working_.layout.data) working_.services[kDatabase] = file.services[kDatabase];
    is_intact_ = false;
    undo_broken_release();
    previous_.reset();
  }

  void queue_releases() {
    note("a queue");
    containers_.begin_round();
    previous_.reset();
    // An undo returns to what has been seen working, which an unverified predecessor would leave open.
    const bool is_all_atomic = random_.chance(0.4);
    StackFile file = working_;
    Submission* last = nullptr;
    for (int i = 0, count = random_.between(2, 4); i < count && can_continue(); ++i) {
      Submission submission{releases_.next(file),
                            draw_options(is_all_atomic ? DeployMode::kAtomic : draw_mode())};
      releases_.set_program(submission.file, kWeb, "app");
      Departure& departure = submission.options.departure;
      if (i > 0 && random_.chance(0.25)) {
        departure = random_.chance(0.6) ? Departure::kWithdraws : Departure::kInQueue;
        submission.expected = {kAbandoned};
      } else if (is_all_atomic && random_.chance(0.3)) {
        if (random_.chance(0.2)) departure = Departure::kWhileSending;
        releases_.set_program(submission.file, kWeb, "broken");
        submission.expected = {kRestored};
      } else {
        file = submission.file;
        submission.expected = {kSucceeded};
      }
      // The turn of a plain deployment ends before its result, so the next one may supersede it.
      const bool will_begin = !submission.expected.contains(kAbandoned);
      if (will_begin && last && last->options.mode != DeployMode::kAtomic) last->expected.insert(kSuperseded);
      Submission& queued = results_.submit(std::move(submission));
      if (will_begin) last = &queued;
      world_.run_for(random_.between(Duration(0s), Duration(2s)));
    }
    disturbances_.inject();
    end_round();
    working_ = file;
    results_.settle();
  }

  // ---- Rollbacks

  void roll_back(StackFile target) {
    run_round({.file = std::move(target),
               .options = draw_options(draw_plain_mode()),
               .expected = {kSucceeded},
               .is_rollback = true});
    results_.settle();
    is_intact_ = true;
  }

  void rotate_secret(const std::string& content) {
    user_.submit([&](const control::Context& context) -> Result<Command> {
      TRY(const SecretObject* secret, control::find_secret(context.store, Kind::kSecret, kMountedSecret));
      control::SecretSpec spec{kMountedSecret, base64_encode(content), secret->labels};
      spec.labels.emplace(kVersionsLabel, "5");
      return control::update_secret(context, Kind::kSecret, kMountedSecret, {secret->meta.version, spec});
    });
  }

  void roll_back_sound_release() {
    while (!previous_ && can_continue()) deploy_sound_release(releases_.next(working_));
    if (!can_continue()) return;
    StackFile target = *std::exchange(previous_, working_);
    const uint64_t roll = random_.below(4);
    note(roll == 0   ? "a rollback follows a scale"
         : roll == 1 ? "a rollback follows a rotation"
                     : "a rollback");
    if (roll == 0) {
      StackFile::Entry& web = working_.services[kWeb];
      web.replicas = 3 - web.replicas;
      user_.update_service(web.name, [&](ServiceSpec& spec) { spec.replicas = web.replicas; });
    } else if (roll == 1) {
      const std::string content = "rotated" + std::to_string(random_.next());
      rotate_secret(target.secrets[kMountedSecret] = working_.secrets[kMountedSecret] = content);
    }
    if (roll <= 1) {
      containers_.begin_round();
      previous_.reset();
      results_.settle();
    }
    roll_back(std::move(target));
  }

  // The database converts its data, and then an undo or a rollback starts its earlier version.
  void refuse_newer_data() {
    StackFile file = releases_.next(working_, Changes::kOnlyImages);
    releases_.set_program(file, kDatabase, "database-2");
    Submission submission{.expected = {kFailed}, .failing_service = file.services[kDatabase].name};
    if (random_.chance(0.5)) {
      note("an undo meets newer data");
      releases_.set_program(file, kWeb, "crashing");
      submission.file = file;
      submission.options = draw_options(DeployMode::kAtomic);
    } else {
      note("a rollback meets newer data");
      deploy_sound_release(file);
      if (!previous_) return;  // Another user's write has become the latest release.
      submission.file = *previous_;
      submission.options = draw_options(draw_plain_mode());
      submission.is_rollback = true;
    }
    begin_round(std::move(submission));
    containers_.ignore_order();
    disturbances_.inject();
    end_round();
    const auto serves = [&] { return containers_.find_idle_server(file, kDatabase).empty(); };
    if (!world_.run_until(serves, 2min))
      expect_none("the newer version does not return", containers_.find_idle_server(file, kDatabase));
  }

  // ---- What does not end by itself

  void deploy_beside_down_service() {
    note("an unchanged service is down");
    set_worker_label("no");
    const StackFile::Entry worker = working_.services[kWorker];
    user_.wait_for([&] { return containers_.is_running(worker) ? "a task ignores its constraint" : ""; },
                   kTrialWaitLimit);
    StackFile file = releases_.next(working_, Changes::kOnlyImages);
    file.services[kWorker] = worker;
    file.services.erase(kExtra);
    const DeployMode mode = random_.chance(0.7) ? DeployMode::kAtomic : DeployMode::kWait;
    run_round(
        {.file = file, .options = draw_options(mode), .expected = {kFailed}, .failing_service = worker.name});
    if (working_.has(kExtra))
      expect_none("pruned before the success", containers_.find_idle_server(working_, kExtra));
    file.services.erase(kWorker);
    if (!world_.run_until([&] { return containers_.find_idle_server(file).empty(); }, 1min))
      expect_none("a down service undoes a sound release", containers_.find_idle_server(file));
  }

  void exceed_timeout() {
    note("a migration exceeds the timeout");
    Submission submission{releases_.next(working_), draw_options(DeployMode::kAtomic), {kRestored}};
    releases_.set_program(submission.file, kMigration, "lengthy");
    submission.options.timeout = kLengthyRunTime - 5s;
    const StackFile file = submission.file;
    begin_round(std::move(submission));
    const bool has_started =
        world_.run_until(
            [&] { return containers_.is_running(file.services.at(kMigration)) || results_.have_all_ended(); },
            kTrialWaitLimit) &&
        !results_.have_all_ended();
    disturbances_.inject();
    end_round();
    if (has_started)
      expect_none("a timeout kills a migration", containers_.find_unfinished_migration(file, MonoTime()));
    results_.settle();
  }

  void hang_migration() {
    note("a migration hangs");
    StackFile file = releases_.next(working_);
    releases_.set_program(file, kMigration, "app");
    Submission& submission = begin_round({file, draw_options(DeployMode::kAtomic), {kRestored}});
    const StackFile::Entry& migration = file.services[kMigration];
    user_.wait_for([&] { return containers_.is_running(migration) ? "" : "a migration does not start"; },
                   kTrialWaitLimit);
    world_.run_for(1min);  // The alert about an earlier deployment must not count.
    results_.wait_for_alert(/*failing_service=*/"", kOverdueAlertLimit);
    if (submission.outcome != kOpen || !containers_.is_running(migration))
      expect_none("a running migration has a deadline", migration.image);
    submission.client->cancel();
    end_round();
    results_.settle();
  }

  Operator& user_;
  SimWorld& world_;
  Random random_;
  const SimNode* worker_node_ = nullptr;
  Releases releases_;
  ContainerChecker containers_;
  ResultChecker results_;
  Disturbances disturbances_;
  StackFile& working_;
  bool is_intact_ = false;             // The stack equals `working_`.
  std::optional<StackFile> previous_;  // the default target of a rollback; unset: the trial does not know it
  std::vector<std::string> steps_;
};

}  // namespace

std::vector<std::string> run_deployment_trial(Operator& user, Random random) {
  return DeploymentTrial(user, random).run();
}

}  // namespace panal::sim
