// The node's HAProxy: its container, its configuration and its servers, and the packet filter that lets it
// connect only to those. It decides when to reload, and keeps the request counters of the workers that
// reloads have replaced. The caller serializes the coroutines, except for route_stats().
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
  std::set<ProxyServer> servers_in_use() const { return servers_.tracker().servers_in_use(loop_.now()); }

  // Call this for each container, whether it is new or adopted.
  void reset();
  // Installs the packet filter and reads the servers from HAProxy, unless that has been done.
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
  Task<Result<>> update_filter(const ServersByBackend& desired);
  Task<Result<>> reload(const ServersByBackend& by_route);

  Loop& loop_;
  ProxyHost& host_;
  const Callbacks callbacks_;
  ProxyContainer container_;
  HaproxyClient haproxy_;
  ProxyServers servers_;
  ProxyConfig config_;

  bool has_filter_ = false;
  std::optional<std::set<ProxyTarget>> allowed_;         // Unset if the filter's exceptions are unknown.
  std::map<std::string, RequestCounts> retired_counts_;  // Of earlier workers, by route ID.
  MonoTime next_reload_at_, next_upgrade_check_at_;
  Result<> reload_result_;  // Of the last attempt, while a reload is still needed.
};

}  // namespace panal
