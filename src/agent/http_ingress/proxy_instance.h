// The node's HAProxy: its container, its configuration and its servers. It decides when to reload, and keeps
// the request counters of the workers that reloads have replaced. The caller serializes the coroutines,
// except for route_stats().
//
// A worker is the HAProxy process that serves requests. A reload starts a new one, while the old one finishes
// its connections. A server is a task to which a route forwards. A drain hold asks the leader to wait longer
// before it stops tasks, because an old worker may still send requests to them.
#pragma once
#include "agent/http_ingress/proxy_config.h"
#include "agent/http_ingress/proxy_servers.h"

namespace panal {

// How often the daemon looks for an upgraded HAProxy and for changed secret files.
constexpr Duration kProxyFileCheckInterval = 10s;

using RouteStats = std::map<std::string, ProxyStat>;  // By route ID.

class ProxyInstance {
 public:
  struct Callbacks {
    std::function<void()> on_drain_hold;  // An old worker has begun to drain.
    std::function<void()> on_configured;  // The worker has other routes, so its servers need another pass.
    std::function<bool()> is_pass_due;    // Tasks may have changed, which is more urgent than routes.
  };
  ProxyInstance(Loop& loop, const ProxyContainer::Deps& deps, Callbacks callbacks);

  ProxyContainer& container() { return container_; }
  const ProxyContainer& container() const { return container_; }
  ProxyConfig& config() { return config_; }
  const ProxyConfig& config() const { return config_; }
  const ProxyServers& servers() const { return servers_; }

  // Call this for each container, whether it is new or adopted.
  void reset();
  // Reads the servers from HAProxy, unless they are known.
  Task<Result<>> refresh_servers();
  // `by_route` is derived from the tables with the index `index`.
  Task<Result<>> update_servers(const ServersByBackend& by_route, uint64_t index);
  // Requests a reload that replaces the servers. It does nothing soon after a reload or a reset(), because
  // another reload may not help.
  void request_repair();
  // Gives HAProxy the desired configuration, through its socket or else with a reload. While a reload is not
  // yet due, or `may_reload` is false, it returns the result of the previous attempt.
  Task<Result<>> configure(const ServersByBackend& by_route, bool may_reload);

  // The counts include those of earlier workers.
  Task<Result<RouteStats>> route_stats();

 private:
  Task<Result<>> reload(const ServersByBackend& by_route);

  Loop& loop_;
  const Callbacks callbacks_;
  ProxyContainer container_;
  HaproxyClient haproxy_;
  ProxyServers servers_;
  ProxyConfig config_;

  std::map<std::string, RequestCounts> retired_counts_;  // Of earlier workers, by route ID.
  MonoTime next_reload_at_, next_upgrade_check_at_;
  Result<> reload_result_;  // Of the last attempt, while a reload is still needed.
};

}  // namespace panal
