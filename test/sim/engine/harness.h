// Runs daemons on one simulated machine. Like a service manager, it restarts a daemon that has crashed. Time
// stops at the first violation.
#pragma once
#include "sim/engine/daemon.h"

namespace panal::engine_sim {

class Harness {
 public:
  Harness(uint64_t seed, bool verbose);
  ~Harness();

  Daemon& daemon() const { return *daemon_; }
  // The daemon crashes at its I/O call number `crash_at`, unless that is 0.
  void start_daemon(uint64_t crash_at = 0);
  // Kills the daemon. Call this before anything that its requests refer to is destroyed.
  void kill_daemon() { daemon_.reset(); }
  void restart_daemon();

  void run_for(Duration duration);
  // Runs until the daemon is ready and has no request in progress.
  void run_until_idle();
  // Returns the violation after `context`, and prints the trace. Returns an empty string if there is none.
  std::string report(const std::string& context = "") const;

  Machine machine;
  bool power_fails_with_next_crash = false;
  std::function<void()> on_power_loss;

 private:
  std::unique_ptr<Daemon> daemon_;
};

}  // namespace panal::engine_sim
