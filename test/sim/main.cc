// sim --seed N [--seeds COUNT] [--minutes M] [--verbose]: runs whole clusters on virtual time, one per seed.
// A failing seed prints what was violated and the last lines of its trace. One seed in ten runs twice and
// must leave the same trace; from a hundred seeds on, one in a hundred.
#include <unistd.h>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <ctime>

#include "sim/unlocker.h"
#include "sim/workload.h"
#include "swarm/spec/restart_policy.h"

using namespace panal;
using namespace panal::sim;

namespace {

constexpr Duration kSettleLimit = 120s;
constexpr Duration kAtRest = Registry::kEvery + 2s;  // each decider had its turn
constexpr Duration kRestLimit = 400s;  // a node is no place to move to for 5 minutes after a failure
constexpr Duration kHangs = 70s;       // the longest that nodes need to notice it
const SimWorld* g_world = nullptr;
int g_passed = 0, g_failed = 0;

struct Outcome {
  std::string violation;
  uint64_t hash = 0, events = 0;
  double settle_seconds = 0;
  int acknowledged = 0, refused = 0;
  uint64_t entries = 0, leaders = 0;
  int installs = 0, snapshot_starts = 0;
};

void print_trace(const SimWorld& world) {
  for (const auto& line : world.trace()) std::fprintf(stderr, "%s\n", line.c_str());
}

void on_crash(int signal) {
  if (g_world) {
    print_trace(*g_world);
    std::fprintf(stderr, "seed %llu: the program ended by signal %d\n%d passed, %d failed\n",
                 static_cast<unsigned long long>(g_world->seed), signal, g_passed, g_failed + 1);
  }
  _exit(1);
}

Shape draw_shape(Random random) {
  Shape shape;
  shape.managers = random.chance(0.6) ? 3 : random.chance(0.8) ? 5 : 1;
  shape.workers = random.between(2, 4);
  shape.spares = random.between(0, 2);
  const bool short_log = random.chance(0.7);
  shape.retention.snapshot_every =
      static_cast<uint32_t>(short_log ? random.between(20, 60) : random.between(60, 200));
  shape.retention.trailing = static_cast<uint32_t>(random.between(10, 40));
  if (random.chance(0.25)) shape.certificates_last = random.between(Duration(30s), Duration(90s));
  if (random.chance(0.3)) shape.few_nodes = 1;
  return shape;
}

/// What is done to the cluster in one run, and who looks on.
struct Story {
  Story(SimWorld& world, const FaultPlan& plan)
      : world(world),
        plan(plan),
        raft(world),
        settled(world, raft),
        locks(world, raft.tables()),
        workload(world, raft, plan),
        faults(world, plan),
        key_holders(world, locks) {
    world.on_event = [this](SimNode& n) {
      raft.look(n);
      locks.look(n);
    };
    world.on_resumed = [this](SimNode& n) { locks.started(n); };
  }

  void trouble(int rounds);
  /// Why the cluster does not settle once faults have stopped; empty when it does.
  std::string settle();
  /// Then, when nobody asks for anything any more: why the swarm does not come to rest.
  std::string rest();
  /// Then, when the leader's daemon hangs while its machine answers: whom the next leader gives up for it.
  std::string hang();

  SimWorld& world;
  const FaultPlan plan;
  RaftChecker raft;
  SettledChecker settled;
  LockChecker locks;
  Workload workload;
  Faults faults;
  KeyHolders key_holders;
};

void Story::trouble(int rounds) {
  workload.begin();
  faults.begin();
  key_holders.begin();
  for (int i = 0; i < rounds && world.violation().empty(); ++i) {
    world.run_for(2s);
    raft.compare_logs();
    if (i % 5 == 0) raft.compare_tables();
  }
  faults.ebb();
  world.run_until([this] { return faults.done(); }, plan.losses ? 120s : 60s);
  workload.stop();
  faults.heal();
  key_holders.hurry();
}

std::string Story::settle() {
  std::string why;
  const auto is_settled = [&] {
    why = "no leader";
    if (!workload.repair()) return false;
    why = settled.lacks();
    if (why.empty()) why = locks.lacks();
    return why.empty();
  };
  const auto backs_off = [](const auto& entry) {
    return restart_backoff(entry.second.spec.restart, entry.second.failures) > 0s;
  };
  bool done = world.run_until(is_settled, kSettleLimit);
  if (!done && std::ranges::any_of(raft.tables().store().tasks, backs_off))
    done = world.run_until(is_settled, kMaxBackoff);
  raft.compare_logs();
  raft.compare_tables();
  return done ? "" : "not settled: " + why;
}

std::string Story::rest() {
  const TableChecker& tables = raft.tables();
  std::string why;
  const auto rests = [&] {
    why = "services are not removed";
    if (!workload.retire()) return false;
    why = "it writes on and on:" + tables.rest().last_writes();
    if (tables.rest().lasts() < kAtRest) return false;
    why = settled.lacks();
    if (why.empty()) why = asking_lacks(world, tables.store());
    return why.empty();
  };
  return world.run_until(rests, kRestLimit) ? "" : "not at rest: " + why;
}

std::string Story::hang() {
  SimNode* leader = world.leader();
  if (!leader || world.shape.managers < 3) return "";
  const Store& store = raft.tables().store();
  std::set<std::string> here;
  for (const auto& [id, n] : store.nodes)
    if (n.state == NodeState::kReady && id != leader->node_id()) here.insert(id);
  world.note("the leader hangs");
  leader->process->loop.stall(world.timeline.now + kHangs);
  std::string why;
  const auto given_up = [&] {
    for (const auto& id : here)
      if (const Node* n = store.node(id); n && n->state != NodeState::kReady) why = id;
    return !why.empty();
  };
  world.run_until(given_up, kHangs + 5s);
  return why.empty() ? "" : "the last leader hung, and node " + why + " was given up";
}

Outcome run(uint64_t seed, bool verbose) {
  const Shape shape = draw_shape(Random(seed));
  SimWorld world(seed, shape, verbose);
  g_world = &world;
  Random plans = world.random.fork(10);
  FaultPlan plan = plans.chance(0.1) ? FaultPlan{} : FaultPlan::draw(plans);
  const bool brief = shape.certificates_last < 1h;
  if (brief) {  // none is valid by a clock that is hours off
    plan.clocks = false;
    plan.skew = false;
  }
  world.note("seed " + std::to_string(seed) + ": " + std::to_string(shape.managers) + " managers, " +
             std::to_string(shape.workers) + " workers; faults: " + plan.text() +
             (brief ? "; brief certificates" : ""));
  Story story(world, plan);
  std::string why = "the cluster does not come up";
  Outcome out;
  if (world.bootstrap()) {
    story.trouble(plans.between(10, 40));
    const MonoTime healed = world.timeline.now;
    why = story.settle();
    if (why.empty()) why = story.rest();
    // A certificate lasts an hour at least. A brief one would end while its renewal waits for the leader.
    if (why.empty() && shape.few_nodes == 1 && !brief) why = story.hang();
    out.settle_seconds = static_cast<double>((world.timeline.now - healed) / 1ms) / 1000;
  }
  if (!why.empty()) world.violate(why);
  out.violation = world.violation();
  out.hash = world.trace_hash();
  out.events = world.timeline.events;
  out.acknowledged = story.workload.acknowledged;
  out.refused = story.workload.refused;
  out.entries = story.raft.last();
  out.leaders = story.raft.leaders();
  out.snapshot_starts = world.snapshot_starts;
  out.installs = world.installs;
  if (!out.violation.empty()) {
    if (!verbose) print_trace(world);
    std::fprintf(stderr, "%s%s", world.describe().c_str(),
                 describe(world, story.raft.tables().store()).c_str());
  }
  return out;
}

uint64_t number(const char* text) { return std::strtoull(text, nullptr, 10); }

}  // namespace

int main(int argc, char** argv) {
  uint64_t first = 1, count = 1;
  double minutes = 0;
  bool verbose = false, chatty = false;
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    const bool more = i + 1 < argc;
    if (arg == "--seed" && more)
      first = number(argv[++i]);
    else if (arg == "--seeds" && more)
      count = number(argv[++i]);
    else if (arg == "--minutes" && more)
      minutes = std::atof(argv[++i]), count = count == 1 ? UINT64_MAX : count;
    else if (arg == "--verbose")
      verbose = true;
    else if (arg == "--stats")
      chatty = true;
    else {
      std::fprintf(stderr, "usage: sim [--seed N] [--seeds COUNT] [--minutes M] [--verbose] [--stats]\n");
      return 2;
    }
  }
  std::signal(SIGABRT, on_crash);
  std::signal(SIGSEGV, on_crash);
  const uint64_t twice_every = count < 100 ? 10 : 100;
  const auto began = std::chrono::steady_clock::now();
  for (uint64_t i = 0; i < count; ++i) {
    if (minutes > 0 && std::chrono::steady_clock::now() - began > std::chrono::duration<double>(minutes * 60))
      break;
    const uint64_t seed = first + i;
    Outcome o = run(seed, verbose);
    if (o.violation.empty() && seed % twice_every == 0 && run(seed, false).hash != o.hash)
      o.violation = "two runs of this seed differ";
    g_world = nullptr;
    if (chatty)
      std::printf(
          "seed %llu: %s, %llu events, %llu entries, %llu leaders, %d installs, %d starts from a snapshot, "
          "%d acknowledged, %d refused, settled in %.1f s\n",
          static_cast<unsigned long long>(seed), o.violation.empty() ? "passed" : "FAILED",
          static_cast<unsigned long long>(o.events), static_cast<unsigned long long>(o.entries),
          static_cast<unsigned long long>(o.leaders), o.installs, o.snapshot_starts, o.acknowledged,
          o.refused, o.settle_seconds);
    if (o.violation.empty()) {
      ++g_passed;
      continue;
    }
    ++g_failed;
    std::printf("seed %llu FAILED: %s\n", static_cast<unsigned long long>(seed), o.violation.c_str());
    std::fflush(stdout);
  }
  std::printf("%d passed, %d failed\n", g_passed, g_failed);
  return g_failed ? 1 : 0;
}
