#include "sim/scenario.h"

#include <fmt/format.h>

#include <cstdio>

#include "sim/alerts/alert_trial.h"
#include "sim/stacks/deployment_trial.h"
#include "sim/transports.h"
#include "sim/unlocker.h"
#include "sim/workload.h"
#include "swarm/spec/restart_policy.h"

namespace panal::sim {

namespace {

constexpr Duration kConvergeTimeout = 120s;
constexpr Duration kQuietPeriod = Registry::kLookupInterval + 2s;  // Every periodic policy has run once.
constexpr Duration kQuiesceTimeout = 400s;     // Rebalancing avoids a node for 5 minutes after a failure.
constexpr Duration kLeaderHangDuration = 70s;  // The longest time that agents need to detect it.
constexpr Duration kDemotionTrialDuration = 10s;
constexpr double kMoveTrialShare = 0.5;
constexpr double kWireGuardShare = 0.3;
const SimWorld* g_world = nullptr;
std::map<std::string, int> g_step_counts;

struct Outcome {
  std::string violation;
  uint64_t hash = 0, events = 0;
  double converge_seconds = 0;
  int acknowledged = 0, refused = 0;
  uint64_t entries = 0, leaders = 0;
  int installs = 0, snapshot_starts = 0;
  uint64_t alert_trial_events = 0;
  std::vector<std::string> judged_steps;
};

void print_trace(const SimWorld& world) {
  for (const auto& line : world.trace()) std::fprintf(stderr, "%s\n", line.c_str());
}

ClusterShape draw_shape(Random random) {
  ClusterShape shape;
  shape.has_alerts = true;
  shape.managers = random.chance(0.6) ? 3 : random.chance(0.8) ? 5 : 1;
  shape.workers = random.between(2, 4);
  shape.spares = random.between(0, 2);
  const bool short_log = random.chance(0.7);
  shape.retention.snapshot_every =
      static_cast<uint32_t>(short_log ? random.between(20, 60) : random.between(60, 200));
  shape.retention.trailing = static_cast<uint32_t>(random.between(10, 40));
  if (random.chance(0.25)) shape.certificate_validity = random.between(Duration(30s), Duration(90s));
  if (random.chance(0.3)) shape.heartbeat_scale_nodes = 1;
  shape.joins_by_name = random.chance(0.3);
  if (random.chance(kWireGuardShare)) {
    shape.switches_transport = random.chance(0.6);
    if (!shape.switches_transport || random.chance(0.5)) shape.transport = TransportKind::kWireGuard;
  }
  return shape;
}

ClusterShape draw_small_shape(Random random) {
  ClusterShape shape;
  shape.has_alerts = true;
  shape.managers = random.chance(0.35) ? 3 : 1;
  shape.workers = 2;
  shape.retention = draw_shape(random).retention;
  return shape;
}

// The workload, faults and checkers of one run.
struct Scenario {
  Scenario(SimWorld& world, const FaultPlan& plan)
      : world(world),
        plan(plan),
        raft(world),
        convergence(world, raft),
        locks(world, raft.store_checker()),
        workload(world, raft, plan),
        moves(world),
        faults(world, plan, moves),
        unlocker(world, locks),
        transports(world),
        alerts(world, raft.store_checker().store(), [this] { return explain_unconverged(); }) {
    world.on_event = [this](SimNode& n) {
      raft.check_node(n);
      locks.check_node(n);
      transports.check_node(n);
    };
    world.on_resumed = [this](SimNode& n) { locks.check_start(n); };
  }

  void inject_faults(int rounds);
  // Repairs what a user must repair. Returns why the swarm has not converged, or an empty string.
  std::string explain_unconverged();
  // Waits for convergence after the faults have stopped. Returns the problem, or an empty string.
  std::string converge();
  // Waits until the swarm stops writing once there are no more requests. Returns the problem, or an empty
  // string.
  std::string quiesce();
  // Hangs the leader's daemon while its machine stays up. The next leader must not mark any other node down.
  std::string hang_leader();
  // Powers off one follower and at once demotes all the others. The swarm must keep its quorum.
  std::string demote_after_failure();
  // Appends the names of what has occurred.
  void judge_deployments(std::vector<std::string>& steps);

  SimWorld& world;
  const FaultPlan plan;
  RaftChecker raft;
  ConvergenceChecker convergence;
  AutolockChecker locks;
  Workload workload;
  Moves moves;
  Faults faults;
  Unlocker unlocker;
  TransportSwitcher transports;
  AlertTrial alerts;
};

void Scenario::inject_faults(int rounds) {
  workload.begin();
  faults.begin();
  unlocker.begin();
  transports.begin();
  for (int i = 0; i < rounds && world.violation().empty(); ++i) {
    world.run_for(2s);
    raft.compare_logs();
    if (i % 5 == 0) raft.compare_stores();
  }
  faults.stop_new_faults();
  world.run_until([this] { return faults.is_done(); }, plan.manager_loss ? 120s : 60s);
  workload.stop();
  transports.stop();
  faults.heal();
  unlocker.stop_delaying();
}

std::string Scenario::explain_unconverged() {
  if (!workload.repair()) return "no leader";
  std::string reason = convergence.find_problem();
  if (reason.empty()) reason = locks.find_problem();
  if (reason.empty()) reason = transports.find_problem(raft.store_checker().store());
  if (reason.empty()) reason = find_stale_address(world, raft.store_checker().store());
  return reason;
}

std::string Scenario::converge() {
  std::string reason;
  const auto has_converged = [&] {
    reason = explain_unconverged();
    return reason.empty();
  };
  const auto backs_off = [](const auto& entry) {
    return restart_backoff(entry.second.spec.restart, entry.second.failures) > 0s;
  };
  bool done = world.run_until(has_converged, kConvergeTimeout);
  if (!done && std::ranges::any_of(raft.store_checker().store().tasks, backs_off))
    done = world.run_until(has_converged, kMaxBackoff);
  raft.compare_logs();
  raft.compare_stores();
  return done ? "" : "not converged: " + reason;
}

std::string Scenario::quiesce() {
  const StoreChecker& checker = raft.store_checker();
  std::string reason;
  const auto is_quiet = [&] {
    reason = "services are not removed";
    if (!workload.remove_unstable_services()) return false;
    reason = "the leader keeps writing";
    if (checker.quiescence().idle_time() < kQuietPeriod) return false;
    reason = convergence.find_problem();
    if (reason.empty()) reason = explain_unmet_policies(world, checker.store());
    return reason.empty();
  };
  if (world.run_until(is_quiet, kQuiesceTimeout)) return "";
  return "not quiescent: " + reason + "; the last writes:" + checker.quiescence().last_writes();
}

std::string Scenario::hang_leader() {
  SimNode* leader = world.leader();
  if (!leader || world.shape.managers < 3) return "";
  const Store& store = raft.store_checker().store();
  std::set<std::string> ready_nodes;
  for (const auto& [id, n] : store.nodes)
    if (n.state == NodeState::kReady && id != leader->node_id()) ready_nodes.insert(id);
  world.note("the leader hangs");
  leader->process->loop.stall(world.timeline.now + kLeaderHangDuration);
  std::string reason;
  const auto any_marked_down = [&] {
    for (const auto& id : ready_nodes)
      if (const Node* n = store.node(id); n && n->state != NodeState::kReady) reason = id;
    return !reason.empty();
  };
  world.run_until(any_marked_down, kLeaderHangDuration + 5s);
  return reason.empty() ? "" : "the last leader hung, and node " + reason + " was marked down";
}

std::string Scenario::demote_after_failure() {
  SimNode* leader = world.leader();
  std::vector<SimNode*> followers;
  for (const auto& n : world.nodes)
    if (n->manager() && n.get() != leader) followers.push_back(n.get());
  if (!leader || followers.size() < 2) return "";
  world.note("---- trial: one follower fails, and the others are demoted");
  world.crash(followers.back()->index, SimWorld::Crash::kMachine);
  followers.pop_back();
  workload.demote(*leader, followers);
  world.run_for(kDemotionTrialDuration);
  const bool has_leader = world.run_until([this] { return world.leader() != nullptr; }, kConvergeTimeout);
  return has_leader ? "" : "a demotion after a failure has cost the quorum";
}

void Scenario::judge_deployments(std::vector<std::string>& steps) {
  Operator user(world, raft.store_checker().store(), [this] { return explain_unconverged(); });
  // The worlds of adjacent seeds draw the same numbers, one step apart.
  const Random random = Random(world.seed).fork(14);
  std::ranges::move(run_deployment_trial(user, random), std::back_inserter(steps));
  raft.compare_stores();
}

void print_failure(SimWorld& world, Scenario& scenario, bool has_printed_trace) {
  if (!has_printed_trace) print_trace(world);
  std::fprintf(stderr, "%s%s%s", world.describe().c_str(),
               describe(world, scenario.raft.store_checker().store()).c_str(),
               scenario.alerts.describe().c_str());
}

Outcome run(uint64_t seed, bool verbose, bool only_deployments) {
  const ClusterShape shape = only_deployments ? draw_small_shape(Random(seed)) : draw_shape(Random(seed));
  SimWorld world(seed, shape, verbose);
  g_world = &world;
  Random plans = world.random.fork(10);
  FaultPlan plan = plans.chance(0.1) ? FaultPlan{} : FaultPlan::draw(plans);
  const bool short_certificates = shape.certificate_validity < 1h;
  if (short_certificates) {  // A short-lived certificate is never valid on a clock that is hours off.
    plan.clock_steps = false;
    plan.clock_skew = false;
  }
  world.note("seed " + std::to_string(seed) + ": " + std::to_string(shape.managers) + " managers, " +
             std::to_string(shape.workers) + " workers; faults: " + plan.text() +
             (short_certificates ? "; short-lived certificates" : "") + "; " +
             std::string(name_of(shape.transport)) + (shape.switches_transport ? ", with switches" : ""));
  Scenario scenario(world, plan);
  std::string reason = "the cluster failed to start";
  Outcome out;
  const bool has_started = world.bootstrap();
  if (has_started && only_deployments) {
    reason.clear();
    scenario.alerts.set_up();
    scenario.alerts.put_in_order();
    scenario.judge_deployments(out.judged_steps);
  } else if (has_started) {
    scenario.alerts.set_up();
    if (plans.chance(0.3)) scenario.workload.drain_database();
    scenario.inject_faults(plans.between(10, 40));
    const MonoTime healed = world.timeline.now;
    reason = scenario.converge();
    // Each new certificate brings a new WireGuard key, so short-lived ones would keep the swarm writing.
    const Store& store = scenario.raft.store_checker().store();
    if (reason.empty() && short_certificates && store.cluster.transport.has_tunnel())
      reason = scenario.transports.switch_to_plain(store);
    if (reason.empty()) reason = scenario.quiesce();
    // Real certificates last at least an hour. A short-lived one would expire while its renewal waits for the
    // leader.
    if (reason.empty() && !short_certificates) {
      if (plans.chance(kMoveTrialShare) && !store.cluster.transport.has_tunnel())
        reason = scenario.moves.run_trial(store);
      else if (shape.heartbeat_scale_nodes == 1)
        reason = scenario.hang_leader();
      else
        reason = scenario.demote_after_failure();
    }
    out.converge_seconds = static_cast<double>((world.timeline.now - healed) / 1ms) / 1000;
    const uint64_t earlier_events = world.timeline.events;
    if (reason.empty() && world.violation().empty()) {
      scenario.alerts.run();
      scenario.raft.compare_stores();
    }
    out.alert_trial_events = world.timeline.events - earlier_events;
    out.judged_steps = scenario.alerts.steps();
    if (reason.empty() && world.violation().empty()) scenario.judge_deployments(out.judged_steps);
  }
  if (!reason.empty()) world.violate(reason);
  out.violation = world.violation();
  out.hash = world.trace_hash();
  out.events = world.timeline.events;
  out.acknowledged = scenario.workload.acknowledged;
  out.refused = scenario.workload.rejected;
  out.entries = scenario.raft.last_index();
  out.leaders = scenario.raft.leader_count();
  out.snapshot_starts = world.snapshot_starts;
  out.installs = world.installs;
  if (!out.violation.empty()) print_failure(world, scenario, verbose);
  return out;
}

}  // namespace

std::string run_seed(uint64_t seed, const RunOptions& options) {
  Outcome outcome = run(seed, options.verbose, options.only_deployments);
  if (outcome.violation.empty() && options.repeat &&
      run(seed, /*verbose=*/false, options.only_deployments).hash != outcome.hash)
    outcome.violation = "two runs of this seed differ";
  g_world = nullptr;
  if (options.print_stats) {
    count_steps(outcome.judged_steps);
    fmt::print(
        "seed {}: {}, {} events, {} entries, {} leaders, {} installs, {} starts from a snapshot, "
        "{} acknowledged, {} refused, settled in {:.1f} s, {} of the events for judging alerts\n",
        seed, outcome.violation.empty() ? "passed" : "FAILED", outcome.events, outcome.entries,
        outcome.leaders, outcome.installs, outcome.snapshot_starts, outcome.acknowledged, outcome.refused,
        outcome.converge_seconds, outcome.alert_trial_events);
  }
  return outcome.violation;
}

void print_step_counts() {
  for (const auto& [step, count] : g_step_counts) fmt::print("{:6} {}\n", count, step);
}

void count_steps(const std::vector<std::string>& steps) {
  for (const std::string& step : steps) ++g_step_counts[step];
}

void set_traced_world(const SimWorld* world) { g_world = world; }

void print_current_trace() {
  if (g_world) print_trace(*g_world);
}

}  // namespace panal::sim
