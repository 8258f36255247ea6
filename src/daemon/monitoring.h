// Connects the metrics endpoint and the list of problems to the daemon.
#pragma once
#include "api/api.h"
#include "api/metrics/metrics_endpoint.h"
#include "daemon/config/options.h"
#include "monitor/problem_monitor.h"
#include "sys/http/server.h"

namespace panal {

// Must be created before the swarm resumes, and must live until the process exits.
class Monitoring {
 public:
  Monitoring(AsioLoop& loop, const DaemonOptions& options, ApiDeps& deps);

  // Listens on `metrics-addr`, if it is set. A failure does not stop the daemon: it warns and retries, since
  // the address may belong to an interface that does not exist yet.
  void start();
  void stop();

 private:
  Task<Result<>> listen();
  Task<void> listen_until_success();
  void set_metrics_error(std::string error);
  Task<HostFacts> collect_facts();

  AsioLoop& loop_;
  const DaemonOptions& options_;
  ApiDeps& deps_;
  const MonitorDeps observed_;
  const std::unique_ptr<Crypto> crypto_;
  const std::unique_ptr<NetworkProbes> probes_;
  MetricsEndpoint metrics_;
  HttpServer metrics_server_;
  NodeInspector inspector_;
  ProblemMonitor problems_;
  std::string metrics_error_;
  CancelToken stop_;
  Scope scope_;
};

}  // namespace panal
