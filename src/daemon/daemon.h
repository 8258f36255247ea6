// A daemon's life once everything is built: start, signals, reload, end. It tells systemd what happens.
#pragma once
#include "api/api.h"
#include "daemon/listeners.h"
#include "daemon/monitoring.h"
#include "node/swarm_node.h"

namespace panal {

struct DaemonDeps {
  AsioLoop& loop;
  DaemonOptions& options;
  Systemd& supervisor;
  Events& events;
  Networks& networks;
  Containers& containers;
  Builder& builder;
  SwarmNode& swarm;
  Api& api;
  HttpServer& server;
  std::function<void(const DaemonOptions&)> on_reload;
};

/// Signals wait until a Life takes them. Before any thread begins: one that has not held them would be ended
/// by them, and the process with it.
void block_signals();

class Daemon {
 public:
  explicit Daemon(DaemonDeps deps);
  /// Runs the loop to its end. Coroutines may still wait for containers then: the process ends without
  /// unwinding them.
  Result<> run();

 private:
  Task<Result<>> start_services();
  Task<void> start();
  void reload();
  Task<void> shut_down(uint32_t signal);
  Task<void> handle_signals();
  Task<void> run_watchdog();

  DaemonDeps deps_;
  AsyncFd signals_;
  Monitoring monitoring_;
  Scope scope_;
  ApiListeners listeners_;
  std::optional<Error> start_error_;
};

}  // namespace panal
