#include "sim/projects/scenario.h"

#include "sim/checkers.h"
#include "sim/projects/project_faults.h"
#include "swarm/control/nodes.h"
#include "swarm/stacks/deployment.h"

namespace panal::project_sim {

namespace {

// Raft's heartbeats are most of the cost of an idle minute.
constexpr RaftTimeouts kProjectRaftTimeouts{.election_ms = 1500, .heartbeat_ms = 500};
// The time in which the leader learns what the tasks do.
constexpr Duration kTaskObservationTime = 1s;

class ProjectTrial {
  using enum DeploymentResult;
  using Kind = ProjectCommand::Kind;

 public:
  ProjectTrial(sim::Operator& user, Home home, sim::Random random)
      : user_(user),
        world_(user.world),
        home_(home),
        random_(random),
        releases_(random_.fork(1)),
        checker_(user, home),
        faults_(user, home, checker_, random_.fork(2), std::bind_front(&ProjectTrial::note, this)) {}

  // A client's destructor may run the world, and thereby the end of a fault.
  ~ProjectTrial() { checker_.drop_round(); }

  std::vector<std::string> run() {
    note(&home_.node == world_.leader()            ? "the home is the leader"
         : home_.node.role() == NodeRole::kManager ? "the home is a manager"
                                                   : "the home is a worker");
    create_project();
    for (int rounds = random_.between(1, 2); rounds > 0 && can_continue(); --rounds) {
      if (checker_.working && !checker_.working->services.empty())
        run_scenario();
      else
        repair();
    }
    return steps_;
  }

 private:
  bool can_continue() const { return world_.violation().empty() && !has_ended_; }
  void note(const std::string& step) {
    world_.note("projects: " + step);
    steps_.push_back("project: " + step);
  }

  void run_scenario() {
    const uint64_t roll = random_.below(200);
    if (roll < 10 && checker_.working->is_at_home("web")) return migrate_slowly();
    if (roll < 45) return undo_broken_release();
    if (roll < 70) return roll_back();
    if (roll < 90) return queue_releases();
    if (roll < 115) return cancel();
    if (roll < 127) return exceed_timeout();
    if (roll < 149) return remove();
    if (roll < 163) return refuse_newer_data();
    if (roll < 171 && home_.node.role() == NodeRole::kWorker) return remove_home_node();
    if (roll == 171) return lose_home();
    if (roll < 186) return undo_while_down();
    if (roll < 196) return fill_disk();
    deploy(next_release(), {kSucceeded});
  }

  // ---- Rounds

  ProjectFile next_release() { return file_ = releases_.next(file_); }

  ProjectSubmission& submit(ProjectFile file, std::set<DeploymentResult> expected) {
    return checker_.submit({.file = std::move(file), .waits = random_.chance(0.6)}, std::move(expected));
  }

  ProjectSubmission& submit_sound_or_broken() {
    ProjectFile file = next_release();
    const bool is_broken = random_.chance(0.3);
    if (is_broken) releases_.break_service(file);
    return submit(std::move(file), {is_broken ? kRestored : kSucceeded});
  }

  void end_round() {
    for (const std::string& result : checker_.end_round()) note("result: " + result);
    faults_.recover();
    checker_.settle();
    world_.run_for(kTaskObservationTime);
  }

  void deploy(ProjectFile file, std::set<DeploymentResult> expected) {
    submit(std::move(file), std::move(expected));
    faults_.inject();
    end_round();
  }

  // ---- Deployments

  void create_project() {
    file_ = releases_.first();
    if (random_.chance(0.3)) adopt();
    ProjectFile first = file_;
    if (random_.chance(0.12)) {
      note("the first release is broken");
      releases_.break_service(first);
      deploy(first, {kRestored});
    } else {
      deploy(first, {kSucceeded});
    }
  }

  void adopt() {
    note("Compose has started the project");
    ProjectFile running = file_;
    for (auto& [service, entry] : running.services) entry.is_in_swarm = false;
    for (const auto& [service, entry] : running.services) checker_.run_by_hand(service, entry.image);
    world_.run_for(3s);
    checker_.working = std::move(running);
    for (const auto& [service, entry] : checker_.working->services)
      if (is_command(service)) releases_.set_program(file_, service, "quitting");
  }

  // Whatever a failure has left, a sound release works.
  void repair() {
    note("a sound release follows a failure or a removal");
    submit(next_release(), {kSucceeded});
    end_round();
  }

  void undo_broken_release() {
    if (ProjectFile& working = *checker_.working; working.is_at_home("web") && random_.chance(0.2)) {
      note("a container is replaced by hand");
      releases_.set_program(working, "web", "app");
      checker_.run_by_hand("web", working.services["web"].image);
      checker_.previous.reset();
    }
    ProjectFile file = next_release();
    note("broken: " + releases_.break_service(file));
    deploy(std::move(file), {kRestored});
  }

  void undo_while_down() {
    const bool is_removed = random_.chance(0.5), is_started_again = random_.chance(0.25);
    note(is_removed ? "services are removed by hand" : "services are stopped by hand");
    if (is_started_again) home_.machine.use_earlier_client();
    for (const auto& [service, entry] : checker_.working->services) {
      if (entry.is_in_swarm || is_command(service) || random_.chance(0.3)) continue;
      is_removed ? home_.machine.remove_by_hand(service) : home_.machine.stop(service);
      if (!is_started_again) (is_removed ? checker_.removed : checker_.stopped).insert(service);
    }
    ProjectFile file = next_release();
    note("broken: " + releases_.break_service(file));
    submit(std::move(file), {kRestored});
    end_round();
    checker_.stopped = checker_.removed = {};
    if (can_continue()) repair();
    has_ended_ = is_started_again;
  }

  void fill_disk() {
    const uint64_t roll = random_.below(10);
    const bool lasts = roll < 4, has_successor = roll < 3;
    note(has_successor ? "a deployment follows a full disk"
         : lasts       ? "the disk stays full"
                       : "the disk is full for a while");
    const ProjectClient& first = *submit(next_release(), {kSucceeded, kRestored}).client;
    if (lasts) checker_.allow_any_result();
    world_.run_for(random_.between(Duration(0s), Duration(1s)));
    home_.machine.fill_disk(lasts ? 24h : random_.between(Duration(1s), Duration(100s)));
    if (has_successor) {
      world_.run_for(random_.between(Duration(20s), Duration(60s)));
      submit(next_release(), {kSucceeded, kRestored, kFailed});
      if (!world_.run_until([&first] { return !first.find_deployment()->is_open(); }, 20s))
        world_.violate("projects: an undo that is repeated delays a later deployment");
      home_.machine.fill_disk(0s);
    }
    end_round();
    home_.machine.fill_disk(0s);
    if (lasts && can_continue()) repair();
  }

  void queue_releases() {
    note("a queue");
    for (int count = random_.between(2, 3); count > 0; --count) submit_sound_or_broken();
    faults_.inject();
    end_round();
  }

  void roll_back() {
    if (!checker_.previous) deploy(next_release(), {kSucceeded});
    if (!checker_.previous || !can_continue()) return;
    note("a rollback");
    checker_.submit({.kind = Kind::kRollback, .file = *checker_.previous, .waits = random_.chance(0.6)},
                    {kSucceeded});
    faults_.inject();
    end_round();
  }

  // The database converts its data, and then an undo or a rollback starts its earlier version.
  void refuse_newer_data() {
    ProjectFile file = next_release();
    releases_.set_program(file, "db", "database-2");
    file.services["web"].dependencies.emplace_back("db");
    if (random_.chance(0.5)) {
      note("an undo meets newer data");
      releases_.set_program(file, "web", "broken");
      submit(file, {kFailed});
    } else {
      note("a rollback meets newer data");
      submit(file, {kSucceeded});
      end_round();
      if (!can_continue()) return;
      checker_.submit({.kind = Kind::kRollback, .file = *checker_.previous}, {kFailed});
    }
    const bool is_undisturbed = !faults_.inject();
    end_round();
    const auto serves = [&] { return checker_.find_idle_service(file, "db").empty(); };
    if (is_undisturbed && !world_.run_until(serves, 10s))
      world_.violate("projects: the newer version of the database does not return");
    has_ended_ = true;
  }

  // A new image takes long to convert its data, with or without a health check.
  void migrate_slowly() {
    ProjectFile file = next_release();
    file.services["web"].is_in_swarm = false;
    const bool is_database = random_.chance(0.4), hangs = random_.chance(0.4);
    const bool has_failing_peer = !hangs && random_.chance(0.4);
    const std::string service = is_database ? "db" : "web";
    releases_.set_program(file, service,
                          is_database           ? "database-1"
                          : random_.chance(0.5) ? "checked"
                                                : "app");
    const HomeMachine::Migration migration{hangs              ? 10s
                                           : has_failing_peer ? 90s
                                                              : 10min,
                                           hangs, !is_database && !has_failing_peer && random_.chance(0.5)};
    has_ended_ = true;
    home_.machine.add_migration(file.services[service].image, migration);
    if (has_failing_peer) {
      file.services["extra"] = {};
      releases_.set_program(file, "extra", "crashing");
    }
    note(hangs              ? "a migration hangs"
         : has_failing_peer ? "a service fails during a migration"
                            : "a migration is slow");

    const MonoTime started = world_.loop.now();
    ProjectSubmission& submission = submit(file, {hangs || has_failing_peer ? kRestored : kSucceeded});
    const bool is_undisturbed = !faults_.inject();
    // The home waits for an unhealthy dependency only while a leader asks it to.
    if (!is_undisturbed) submission.expected.insert(kRestored);
    const ProjectClient& client = *submission.client;
    const auto is_undone = [&client] { return client.find_deployment() && client.find_deployment()->undo; };
    if (hangs && is_undisturbed && !world_.run_until(is_undone, started + 75s - world_.loop.now()))
      world_.violate("projects: a hang does not fail after half a minute");
    if (has_failing_peer && is_undisturbed && random_.chance(0.5)) return cancel_awaited_migration(client);
    end_round();
    if (is_undisturbed && home_.machine.has_stopped_writing_migration())
      world_.violate("projects: a deployment stops a migration that still writes");
  }

  void cancel_awaited_migration(const ProjectClient& client) {
    world_.run_for(20s);
    const StackDeployment* deployment = client.find_deployment();
    // The failing service may still wait for the migration.
    if (!deployment || deployment->state != DeploymentState::kFailed || deployment->undo) return end_round();
    note("a user cancels during a migration");
    user_.submit([](const control::Context& context) -> Result<Command> {
      const StackDeployment* active = stacks::find_cancellable_deployment(context.store, kProjectName);
      if (!active) return Command();
      return stacks::cancel_deployment(context, kProjectName, *active, "a user has cancelled it",
                                       stacks::RunningJobs::kSpare);
    });
    if (!world_.run_until([&client] { return client.find_deployment()->undo.has_value(); }, 15s))
      world_.violate("projects: a cancellation waits for a migration");
    end_round();
  }

  // ---- Interruptions

  void cancel() {
    ProjectSubmission& submission = submit_sound_or_broken();
    if (const std::string phase = faults_.run_to_phase(); !phase.empty()) {
      note("a user cancels during " + phase);
      // Cancelling an undo ends its verification.
      submission.expected.insert({kRestored, kFailed});
      user_.submit([](const control::Context& context) -> Result<Command> {
        const StackDeployment* active = stacks::find_cancellable_deployment(context.store, kProjectName);
        if (!active) return Command();
        return stacks::cancel_deployment(context, kProjectName, *active, "a user has cancelled it",
                                         stacks::RunningJobs::kStop);
      });
      faults_.inject();
    }
    end_round();
  }

  void exceed_timeout() {
    ProjectFile file = next_release();
    const bool is_lengthy = file.is_at_home("migrate");
    note(is_lengthy ? "a migration exceeds the timeout" : "a short timeout");
    if (is_lengthy) releases_.set_program(file, "migrate", "lengthy");
    const Duration timeout = is_lengthy ? 20s : random_.between(1, 6) * 1s;
    checker_.submit({.file = file, .timeout = timeout},
                    is_lengthy ? std::set{kRestored} : std::set{kRestored, kSucceeded});
    const bool is_undisturbed = !faults_.inject();
    end_round();
    if (is_lengthy && is_undisturbed && checker_.was_interrupted(file.services["migrate"].image))
      world_.violate("projects: a timeout kills a migration");
  }

  void remove() {
    std::string phase;
    if (random_.chance(0.8)) {
      for (int count = random_.between(1, 2); count > 0; --count) submit_sound_or_broken();
      phase = faults_.run_to_phase();
      checker_.allow_any_result();
      checker_.allow_outage();
    }
    note(phase.empty() ? "stack rm" : "stack rm during " + phase);
    // A manager may still have a connection from before a power loss.
    if (home_.node.boots > 1) checker_.allow_outage();
    checker_.submit({.kind = Kind::kRemove}, {});
    if (random_.chance(0.3)) faults_.restart_home_after_order();
    end_round();
  }

  // The deployment and its undo must end before the home returns.
  void lose_home() {
    submit_sound_or_broken();
    const std::string phase = faults_.run_to_phase();
    const bool keeps_quorum = home_.node.role() == NodeRole::kWorker || world_.shape.managers > 1;
    if (!phase.empty() && keeps_quorum) {
      note("the home is lost for long");
      checker_.allow_outage();
      faults_.power_off_home(24h);
      (void)checker_.end_round();
      has_ended_ = true;
      return;
    }
    end_round();
  }

  void remove_home_node() {
    submit_sound_or_broken();
    (void)faults_.run_to_phase();
    note("the home is removed from the swarm");
    checker_.allow_outage();
    faults_.power_off_home(24h);
    user_.submit([this](const control::Context& context) {
      return control::remove_node(context, home_.node.node_id(), control::NodeRemoval::kForce);
    });
    for (const std::string& result : checker_.end_round()) note("result: " + result);
    checker_.submit({.kind = Kind::kRemove}, {});
    (void)checker_.end_round();
    if (can_continue() && user_.store.stacks.at(kProjectName).has_services())
      world_.violate("projects: stack rm leaves a project without a home");
    has_ended_ = true;
  }

  sim::Operator& user_;
  sim::SimWorld& world_;
  const Home home_;
  sim::Random random_;
  ProjectReleases releases_;
  ProjectFile file_;  // the last sound one
  ProjectChecker checker_;
  ProjectFaults faults_;
  bool has_ended_ = false;
  std::vector<std::string> steps_;
};

struct ProjectRun {
  std::string violation;
  uint64_t hash = 0;
  std::vector<std::string> steps = {};
};

ProjectRun run_project_seed(uint64_t seed, bool verbose) {
  sim::Random random = sim::Random(seed).fork(15);
  const int managers = random.chance(0.3) ? 3 : 1;
  const sim::ClusterShape shape{.managers = managers,
                                .workers = random.chance(managers == 1 ? 0.7 : 0.4) ? 1 : 0,
                                .raft_timeouts = kProjectRaftTimeouts};
  std::vector<std::unique_ptr<HomeMachine>> machines;  // They outlive the processes.
  sim::SimWorld world(seed, shape, verbose);
  sim::set_traced_world(&world);
  machines.reserve(world.nodes.size());
  for (size_t i = 0; i < world.nodes.size(); ++i)
    machines.push_back(std::make_unique<HomeMachine>(world.loop, random.fork(1)));
  world.make_addon = [&machines](sim::SimNode& node, sim::Process& process) {
    return machines[node.index]->make_daemon(process);
  };
  sim::RaftChecker raft(world);
  world.on_event = [&raft](sim::SimNode& node) { raft.check_node(node); };

  ProjectRun run;
  if (world.bootstrap()) {
    sim::Operator user(world, raft.store_checker().store(), [] { return ""; });
    sim::SimNode& node = random.chance(0.4) ? *world.nodes.back() : *random.pick(world.nodes);
    run.steps = ProjectTrial(user, {node, *machines[node.index]}, random.fork(2)).run();
    raft.compare_stores();
  } else {
    world.violate("the cluster failed to start");
  }
  run.violation = world.violation();
  run.hash = world.trace_hash();
  if (!run.violation.empty() && !verbose) sim::print_current_trace();
  sim::set_traced_world(nullptr);
  return run;
}

}  // namespace

std::string run_seed(uint64_t seed, const sim::RunOptions& options) {
  const ProjectRun run = run_project_seed(seed, options.verbose);
  if (options.print_stats) sim::count_steps(run.steps);
  if (run.violation.empty() && options.repeat && run_project_seed(seed, /*verbose=*/false).hash != run.hash)
    return "two runs of this seed differ";
  return run.violation;
}

}  // namespace panal::project_sim
