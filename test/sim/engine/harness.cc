#include "sim/engine/harness.h"

#include "base/log.h"
#include "sim/engine/checker.h"

namespace panal::engine_sim {

Harness::Harness(uint64_t seed, bool verbose) : machine(seed, verbose) {
  log::set_sink([this](log::Level, std::string_view line) {
    if (daemon_ && !daemon_->io.dead) machine.note("  log: " + std::string(line));
  });
  install_image(machine);
}

Harness::~Harness() {
  kill_daemon();
  log::set_sink([](log::Level, std::string_view) {});
}

void Harness::start_daemon(uint64_t crash_at) { daemon_ = std::make_unique<Daemon>(machine, crash_at); }

void Harness::run_for(Duration duration) {
  const MonoTime end = machine.timeline.now + duration;
  while (machine.violation().empty() && machine.timeline.step(end))
    if (daemon_->io.dead) restart_daemon();
}

void Harness::restart_daemon() {
  if (!daemon_->io.dead) check_event_order(machine, *daemon_);
  kill_daemon();
  if (std::exchange(power_fails_with_next_crash, false)) {
    machine.lose_power();
    if (on_power_loss) on_power_loss();
  }
  // Processes keep running, and exit, while there is no daemon.
  const MonoTime end = machine.timeline.now + machine.random.between(Duration(1ms), Duration(2s));
  while (machine.timeline.step(end)) continue;
  start_daemon();
}

void Harness::run_until_idle() {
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

std::string Harness::report(const std::string& context) const {
  if (machine.violation().empty()) return "";
  machine.print_trace();
  return context + machine.violation();
}

}  // namespace panal::engine_sim
