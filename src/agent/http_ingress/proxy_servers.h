// Keeps the servers of the running HAProxy equal to the tasks of its routes, without a reload. It feeds a
// ServerTracker with what HAProxy reports. After an error it reads the servers from HAProxy again.
#pragma once
#include "agent/http_ingress/haproxy_client.h"
#include "agent/http_ingress/server_tracker.h"
#include "swarm/http_ingress/haproxy_config.h"

namespace panal {

RouteServer as_route_server(const ProxyServer& server);

class ProxyServers {
 public:
  ProxyServers(Loop& loop, HaproxyClient& haproxy) : loop_(loop), haproxy_(haproxy) {}

  // Call this for each container, whether it is new or adopted.
  void reset();
  // Reads the servers from HAProxy, unless the tracker has them already.
  Task<Result<>> refresh();
  // Adds, enables, disables and deletes servers until the worker has `desired`, and checks which removed ones
  // have drained. Call refresh() first. `index` is that of the tables from which `desired` is derived.
  Task<Result<>> reconcile(const ServersByBackend& desired, uint64_t index);
  // Records that the current worker keeps its servers while it drains. Call this right before a reload.
  Task<Result<>> retire_worker();
  // Restarts the drain time of the retired worker, which has accepted connections until the reload ended.
  void on_reloaded() { tracker_.retire_worker(retired_pid_, loop_.now()); }

  const ServerTracker& tracker() const { return tracker_; }
  // Returns false until the servers of the container have been read once. Until then, callers must assume
  // that the proxy may forward to any task.
  bool is_known() const { return is_known_; }

 private:
  Task<Result<>> adopt();
  Task<Result<>> read_servers();
  Task<Result<>> apply(ServerChange change);
  Task<Result<>> poll_drains();

  Loop& loop_;
  HaproxyClient& haproxy_;
  ServerTracker tracker_;
  int retired_pid_ = 0;
  bool is_known_ = false;
  bool needs_read_ = true;  // `tracker_` may differ from the current worker.
};

}  // namespace panal
