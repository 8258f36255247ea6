#include "sim/engine/scenario.h"

#include <fmt/format.h>

#include "sim/engine/checker.h"
#include "sim/engine/fixed_cases.h"
#include "sim/engine/harness.h"

namespace panal::engine_sim {

namespace {

// One run of random commands on a new machine.
class Scenario : public Harness {
 public:
  // The first daemon crashes at its I/O call number `crash_at`, unless that is 0.
  Scenario(uint64_t seed, bool verbose, uint64_t crash_at = 0) : Harness(seed, verbose), workload_(machine) {
    on_power_loss = [this] { workload_.on_power_loss(); };
    start_daemon(crash_at);
  }
  ~Scenario() { kill_daemon(); }

  void send_commands(int count);
  void send_commands_with_faults();
  // Stops the faults, checks the result, restarts the daemon, and removes all containers.
  void finish();

 private:
  void inject_fault();
  std::map<std::string, int> independent_pids() const;

  Workload workload_;
};

void Scenario::send_commands(int count) {
  for (int i = 0; i < count; ++i) {
    if (daemon().io.dead) restart_daemon();
    if (daemon().ready) workload_.send_random_command(daemon());
    // Half of the commands arrive while the previous one is in progress.
    run_for(machine.random.between(Duration(0), machine.random.chance(0.5) ? Duration(10ms) : Duration(1s)));
    if (!daemon().ready || daemon().io.dead) continue;
    check_records(machine, daemon());
    check_event_order(machine, daemon());
  }
}

void Scenario::inject_fault() {
  sim::Random& random = machine.random;
  if (random.chance(0.4)) {
    daemon().io.crash_at = daemon().io.calls + 1 + random.below(40);
    power_fails_with_next_crash = random.chance(0.3);
  } else if (random.chance(0.2)) {
    machine.note("the disk is full");
    machine.faults.disk_full = true;
    send_commands(3);
    run_for(1s);
    machine.note("the disk has space again");
    machine.faults.disk_full = false;
    run_for(3s);  // for the retries of the failed writes
  } else if (random.chance(0.1)) {
    machine.clock_offset = random.between(Duration(-1h), Duration(1h));
  }
}

void Scenario::send_commands_with_faults() {
  run_until_idle();
  machine.faults = {.failed_call = machine.random.chance(0.5) ? 0.03 : 0, .process_exits = true};
  for (int round = 0; round < 12; ++round) {
    inject_fault();
    send_commands(5);
  }
}

// The containers that share a namespace are restarted whenever its owner is.
std::map<std::string, int> Scenario::independent_pids() const {
  std::map<std::string, int> pids;
  for (const auto& [id, live] : daemon().containers.all())
    if (const Container& c = live->record; is_up(c.state.phase) && !c.is_build_step && !joins_network(c))
      pids[id] = c.state.pid;
  return pids;
}

void Scenario::finish() {
  machine.note("the faults stop");
  machine.faults = {};
  daemon().io.crash_at = 0;
  run_until_idle();
  run_for(100s);  // longer than the backoff and the wait for dependencies
  run_until_idle();
  check_resources(machine, daemon());
  check_promises(machine, daemon(), workload_);

  const auto pids = independent_pids();
  power_fails_with_next_crash = false;
  restart_daemon();
  run_for(5s);
  run_until_idle();
  check_resources(machine, daemon());
  for (const auto& [id, pid] : pids)
    if (machine.pid_of(id) != pid) machine.violate("a daemon restart has ended container " + id);

  const auto remove = [this](LivePtr live) -> Task<void> {
    if (auto removed = co_await daemon().containers.lifecycle().remove(live, true, true); !removed)
      machine.violate("cannot remove a container: " + removed.error().message);
  };
  for (const auto& live : daemon().containers.records().snapshot()) daemon().requests.spawn(remove(live));
  run_for(ConmonPool::kSpareIdleTimeout + 30s);
  check_nothing_left(machine, daemon());
  check_event_order(machine, daemon());
  kill_daemon();  // while `remove` still exists
}

std::string run_with_faults(uint64_t seed, bool verbose, uint64_t& trace_hash) {
  Scenario scenario(seed, verbose);
  scenario.send_commands_with_faults();
  scenario.finish();
  trace_hash = scenario.machine.trace_hash();
  return scenario.report();
}

// The first run has no crash and counts the calls. Until its crash, each later run is the same as that one.
std::string run_with_crash_at_every_call(uint64_t seed) {
  constexpr int kCommands = 10;
  for (uint64_t call = 0, last_call = 0; call <= last_call; ++call) {
    Scenario scenario(seed, false, call);
    scenario.machine.faults.process_exits = true;
    scenario.send_commands(kCommands);
    if (call == 0) last_call = scenario.daemon().io.calls;
    scenario.finish();
    const std::string violation = scenario.report(fmt::format("after a crash at I/O call {}: ", call));
    if (!violation.empty()) return violation;
  }
  return "";
}

}  // namespace

std::string run_seed(uint64_t seed, bool verbose) {
  uint64_t hash = 0, second_hash = 0;
  std::string violation = run_with_faults(seed, verbose, hash);
  if (!violation.empty() || seed % 10 != 0) return violation;
  if (!run_with_faults(seed, false, second_hash).empty() || hash != second_hash)
    return "two runs of this seed differ";
  violation = run_fixed_cases(seed, verbose);
  return violation.empty() ? run_with_crash_at_every_call(seed) : violation;
}

}  // namespace panal::engine_sim
