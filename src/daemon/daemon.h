// Runs the daemon after main() has constructed its components. Daemon starts them in order, reloads the
// configuration on SIGHUP, and shuts down on SIGTERM, SIGINT or SIGPWR. It reports each transition to
// systemd.
#pragma once
#include "api/api.h"
#include "daemon/access_services.h"
#include "daemon/history_services.h"
#include "daemon/listeners.h"
#include "daemon/monitoring.h"
#include "node/http_ingress/certificates.h"
#include "node/swarm_node.h"

namespace panal {

class DnsServers;
class FactObserver;
class GitServices;
class ProjectServices;
class RecoveryServices;

struct DaemonDeps {
  AsioLoop& loop;
  DaemonOptions& options;
  Systemd& supervisor;
  Events& events;
  Networks& networks;
  DnsServers& dns_servers;
  Containers& containers;
  FactObserver& facts;
  Builder& builder;
  SwarmNode& swarm;
  Api& api;
  HttpServer& server;
  RecoveryServices& recovery;
  ProjectServices& projects;
  GitServices& git;
  std::string unpack_path;
  // Passes reloaded settings to the device policy, the registry client and the cluster volumes.
  std::function<void(const DaemonOptions&)> on_reload;
  web::WebListener::OpenPort open_web_port;
};

// Blocks the signals that Daemon handles. Must be called before any thread starts, because a signal that is
// delivered to a thread that has not blocked it terminates the process.
void block_signals();

class Daemon {
 public:
  explicit Daemon(DaemonDeps deps);
  // Runs the event loop until shutdown. Coroutines may still be waiting for containers at that point, so the
  // caller must exit without running destructors.
  Result<> run();

 private:
  Task<Result<>> start_services();
  Task<void> start();
  void reload();
  Task<void> shut_down(uint32_t signal);
  Task<void> handle_signals();
  Task<void> run_watchdog();
  Task<void> watch_host_resolver();

  DaemonDeps deps_;
  AsyncFd signals_;
  Monitoring monitoring_;
  HistoryServices history_;
  const std::unique_ptr<WebCrypto> web_crypto_;
  IngressCertificates certificates_;
  AccessServices access_;
  Scope scope_;
  ApiListeners listeners_;
  std::optional<Error> start_error_;
};

}  // namespace panal
