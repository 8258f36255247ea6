// Runs this node's HTTP ingress, in a swarm or without one. While the node has routes, it keeps a HAProxy
// container in line with them; otherwise it starts nothing. It also reports to the agent which tables it may
// acknowledge, so that no task is stopped while the proxy sends requests to it.
//
// It lives as long as the daemon. Call start() once the containers are adopted and the swarm has resumed.
//
// This directory uses HAProxy's terms. A worker is the HAProxy process that serves requests, and a reload
// replaces it, while the old worker finishes its connections. A backend serves one route, and its servers are
// the route's tasks or containers. A pass is one run of reconcile().
#pragma once
#include "agent/http_ingress/node_routes.h"
#include "agent/http_ingress/proxy_instance.h"
#include "agent/http_ingress/proxy_networks.h"
#include "agent/http_ingress/server_addresses.h"
#include "agent/http_ingress/server_prober.h"
#include "agent/http_ingress/trusted_cas.h"
#include "agent/http_ingress/upstream_resolver.h"
#include "io/packet_filters.h"
#include "model/ingress_report.h"

namespace panal {

// What this node's proxy has served for one route since the daemon or the proxy started.
struct RouteMetrics {
  std::string route, source_name, label;
  RequestCounts counts;
  uint64_t response_time_ms = 0;  // The average of recent requests.
  size_t server_count = 0;
};

class NodeIngress {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    const Images& images;
    Networks& networks;
    ProxyHost& host;
    PacketFilters& filters;
    LocalCertificateStore& certificates;
    std::string dir;  // On a memory-backed file system.
  };
  explicit NodeIngress(Deps deps);

  Result<> start();
  // The proxy keeps serving with its current configuration.
  void stop() { stop_.cancel(); }

  // ---- For the executor

  // Call this once the kernel has the tables, and whenever the unreachable nodes have changed.
  void on_tables_changed(const RouteTables& tables);
  void on_container_changed(const Container& container);

  // ---- For the agent

  // Returns the highest index of tables that the node may acknowledge.
  uint64_t ack_limit() const;
  // Returns true while the proxy may still send requests to the task. The agent then delays stopping it.
  bool may_forward_to(const std::string& task_id) const;
  // Returns for how long the leader should wait for an acknowledgement beyond its usual timeout. Such a drain
  // hold follows a reload, because the old worker may still send requests to removed tasks.
  Duration drain_hold() const;
  // Changes whenever status() has changed or a drain_hold() has begun.
  uint64_t report_version() const { return report_version_; }
  Signal<> changed;  // Emitted when report_version() or ack_limit() has changed.
  RoutedPorts& routed_ports() { return routes_.ports(); }

  // ---- For the API

  const IngressStatus& status() const { return status_; }
  const NodeRoutes& routes() const { return routes_; }
  size_t server_count(const std::string& route_id) const;
  LocalCertificateStore& local_certificates() { return deps_.certificates; }
  ProxyHost& host() { return deps_.host; }
  // Returns nothing if the proxy does not run.
  Task<std::vector<RouteMetrics>> metrics();

 private:
  Task<void> run();
  void wake();
  ProxyInstance::Callbacks proxy_callbacks();
  void restore_routes();
  // Returns true while an adopted proxy must stay unchanged, because its routes could not be restored.
  bool keeps_configuration() const;
  Task<Result<>> reconcile();
  Task<Result<>> ensure_proxy();
  void reset_proxy_state();
  Task<Result<>> update_servers(uint64_t index);
  void update_networks();
  Task<Result<>> configure_proxy();
  std::optional<Duration> time_to_next_pass() const;
  void update_status(const Result<>& result);
  void notify_agent();

  const Deps deps_;
  CancelToken stop_;
  NodeRoutes routes_;
  SavedRoutes saved_routes_;
  ProxyInstance proxy_;
  ProxyNetworks networks_;
  UpstreamResolver resolver_;
  ServerProber prober_;

  uint64_t tables_index_ = 0;  // 0 until a manager has sent tables.
  uint64_t served_index_ = 0;  // Of the newest tables that the proxy's servers follow completely.
  bool lacks_routes_ = false;  // The proxy is that of an earlier daemon, whose routes could not be restored.
  std::optional<bool> has_local_ports_;  // Whether the node roams. It is unset until there are any tables.
  TrustedCas trusted_cas_;
  RouteTargets targets_;
  ServerAddresses addresses_;
  std::vector<uint32_t> applied_routes_;  // See IngressStatus.
  MonoTime started_at_, next_start_at_, next_secret_check_at_;

  IngressStatus status_;
  uint64_t report_version_ = 0;
  std::pair<uint64_t, uint64_t> last_notified_;  // The report version and the ack limit.

  bool needs_pass_ = true;
  Event wake_;
  Scope scope_;
};

// Returns the entries of the standalone containers' routes. `node_id` only names the causes of their errors.
std::vector<RouteReport> report_local_routes(NodeIngress& ingress, const IngressStatus& status,
                                             const std::string& node_id, WallTime now);

}  // namespace panal
