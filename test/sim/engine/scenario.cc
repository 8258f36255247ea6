#include "sim/engine/scenario.h"

#include <fmt/format.h>

#include "base/log.h"
#include "sim/engine/checker.h"

namespace panal::engine_sim {

namespace {

// One run on a new machine. A supervisor restarts the daemon whenever it has crashed.
class Scenario {
 public:
  // The first daemon crashes at its I/O call number `crash_at`, unless that is 0.
  Scenario(uint64_t seed, bool verbose, uint64_t crash_at = 0) : machine(seed, verbose), workload_(machine) {
    log::set_sink([this](log::Level, std::string_view line) {
      if (daemon_ && !daemon_->io.dead) machine.note("  log: " + std::string(line));
    });
    install_image(machine);
    daemon_ = std::make_unique<Daemon>(machine, crash_at);
  }
  ~Scenario() {
    daemon_.reset();
    log::set_sink([](log::Level, std::string_view) {});
  }

  void send_commands(int count);
  void send_commands_with_faults();
  void check_cost_of_run();
  // Stops the faults, checks the result, restarts the daemon, and removes all containers.
  void finish();
  uint64_t io_calls() const { return daemon_->io.calls; }

  Machine machine;

 private:
  void run_for(Duration duration);
  void run_until_idle();
  void restart_daemon();
  void inject_fault();
  std::map<std::string, int> independent_pids() const;

  Workload workload_;
  bool power_fails_ = false;  // with the next crash
  std::unique_ptr<Daemon> daemon_;
};

void Scenario::run_for(Duration duration) {
  const MonoTime end = machine.timeline.now + duration;
  while (machine.violation().empty() && machine.timeline.step(end))
    if (daemon_->io.dead) restart_daemon();
}

void Scenario::restart_daemon() {
  if (!daemon_->io.dead) check_event_order(machine, *daemon_);
  daemon_.reset();
  if (std::exchange(power_fails_, false)) {
    machine.lose_power();
    workload_.on_power_loss();
  }
  // Processes keep running, and exit, while there is no daemon.
  const MonoTime end = machine.timeline.now + machine.random.between(Duration(1ms), Duration(2s));
  while (machine.timeline.step(end)) continue;
  daemon_ = std::make_unique<Daemon>(machine, 0);
}

void Scenario::run_until_idle() {
  const auto is_busy = [](const auto& entry) {
    const auto& [id, live] = entry;
    return live->mutex.locked() || !live->leases.empty();
  };
  for (const MonoTime deadline = machine.timeline.now + 120s; machine.violation().empty();) {
    if (daemon_->io.dead) restart_daemon();
    if (daemon_->ready && daemon_->requests.size() == 0 &&
        std::ranges::none_of(daemon_->containers.all(), is_busy))
      return;
    if (machine.timeline.now > deadline) machine.violate("a request never ends");
    run_for(100ms);
  }
}

void Scenario::send_commands(int count) {
  for (int i = 0; i < count; ++i) {
    if (daemon_->io.dead) restart_daemon();
    if (daemon_->ready) workload_.send_random_command(*daemon_);
    // Half of the commands arrive while the previous one is in progress.
    run_for(machine.random.between(Duration(0), machine.random.chance(0.5) ? Duration(10ms) : Duration(1s)));
    if (daemon_->ready && !daemon_->io.dead) check_records(machine, *daemon_);
  }
}

void Scenario::inject_fault() {
  sim::Random& random = machine.random;
  if (random.chance(0.4)) {
    daemon_->io.crash_at = daemon_->io.calls + 1 + random.below(40);
    power_fails_ = random.chance(0.3);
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
  for (const auto& [id, live] : daemon_->containers.all())
    if (const Container& c = live->record; is_up(c.state.phase) && !c.is_build_step && !joins_network(c))
      pids[id] = c.state.pid;
  return pids;
}

void Scenario::finish() {
  machine.note("the faults stop");
  machine.faults = {};
  daemon_->io.crash_at = 0;
  run_until_idle();
  run_for(100s);  // longer than the backoff and the wait for dependencies
  run_until_idle();
  check_resources(machine, *daemon_);
  check_promises(machine, *daemon_, workload_);

  const auto pids = independent_pids();
  power_fails_ = false;
  restart_daemon();
  run_for(5s);
  run_until_idle();
  check_resources(machine, *daemon_);
  for (const auto& [id, pid] : pids)
    if (machine.pid_of(id) != pid) machine.violate("a daemon restart has ended container " + id);

  const auto remove = [this](LivePtr live) -> Task<void> {
    if (auto removed = co_await daemon_->containers.lifecycle().remove(live, true, true); !removed)
      machine.violate("cannot remove a container: " + removed.error().message);
  };
  for (const auto& live : daemon_->containers.records().snapshot()) daemon_->requests.spawn(remove(live));
  run_for(ConmonPool::kSpareIdleTimeout + 30s);
  check_nothing_left(machine, *daemon_);
  check_event_order(machine, *daemon_);
  daemon_.reset();  // while `remove` still exists
}

// The latency of `docker run --rm` depends on this: one write each for the creation, the start and the exit,
// then the deletion, and no sync.
void Scenario::check_cost_of_run() {
  run_until_idle();
  const uint64_t writes_before = machine.row_writes();
  const int syncs_before = daemon_->db.syncs;
  const auto run = [this]() -> Task<void> {
    ContainerConfig config;
    config.image = kImageId;
    config.cmd = std::vector<std::string>{"app"};
    HostConfig host;
    host.auto_remove = true;
    const auto created = co_await daemon_->containers.create("", std::move(config), std::move(host), {});
    const LivePtr live = daemon_->containers.records().get(created.value().id);
    if (!co_await daemon_->containers.lifecycle().start(live))
      machine.violate("the container does not start");
    machine.exit_after(10ms, live->record.state.pid, 0);
  };
  daemon_->requests.spawn(run());
  run_for(10s);
  const uint64_t writes = machine.row_writes() - writes_before;
  if (const int syncs = daemon_->db.syncs - syncs_before; writes != 4 || syncs != 0)
    machine.violate(fmt::format("docker run --rm takes {} writes and {} syncs", writes, syncs));
  daemon_.reset();  // while `run` still exists
}

std::string violation_of(const Scenario& scenario, const std::string& context) {
  if (scenario.machine.violation().empty()) return "";
  scenario.machine.print_trace();
  return context + scenario.machine.violation();
}

std::string run_with_faults(uint64_t seed, bool verbose, uint64_t& trace_hash) {
  Scenario scenario(seed, verbose);
  scenario.send_commands_with_faults();
  scenario.finish();
  trace_hash = scenario.machine.trace_hash();
  return violation_of(scenario, "");
}

// The first run has no crash and counts the calls. Until its crash, each later run is the same as that one.
std::string run_with_crash_at_every_call(uint64_t seed) {
  constexpr int kCommands = 10;
  for (uint64_t call = 0, last_call = 0; call <= last_call; ++call) {
    Scenario scenario(seed, false, call);
    scenario.machine.faults.process_exits = true;
    scenario.send_commands(kCommands);
    if (call == 0) last_call = scenario.io_calls();
    scenario.finish();
    const std::string violation = violation_of(scenario, fmt::format("after a crash at I/O call {}: ", call));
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
  {
    Scenario scenario(seed, false);
    scenario.check_cost_of_run();
    violation = violation_of(scenario, "");
  }
  return violation.empty() ? run_with_crash_at_every_call(seed) : violation;
}

}  // namespace panal::engine_sim
