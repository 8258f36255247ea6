#include "agent/http_ingress/proxy_instance.h"

#include <algorithm>

#include "base/log.h"

namespace panal {

static constexpr Duration kMinReloadInterval = 1s;
static constexpr Duration kFailedReloadRetryDelay = 5s;

ProxyInstance::ProxyInstance(Loop& loop, const ProxyContainer::Deps& deps, Callbacks callbacks)
    : loop_(loop),
      host_(deps.host),
      callbacks_(std::move(callbacks)),
      container_(deps),
      haproxy_(loop, deps.host, container_.socket_path(), [this] { return container_.is_running(); }),
      servers_(loop, haproxy_),
      config_(container_, haproxy_) {}

void ProxyInstance::reset() {
  servers_.reset();
  config_.reset();
  has_filter_ = false;
  allowed_.reset();
  retired_counts_.clear();
  reload_result_ = {};
  next_reload_at_ = loop_.now();
}

// ---- Servers

Task<Result<>> ProxyInstance::refresh_servers() {
  if (!has_filter_) CO_TRYV(co_await host_.install_filter(container_.namespace_path()));
  has_filter_ = true;

  const bool was_known = servers_.is_known();
  const auto refreshed = co_await servers_.refresh();
  // The first successful read may find old workers in a proxy that an earlier daemon has left running.
  if (!was_known && servers_.is_known()) callbacks_.on_drain_hold();
  co_return refreshed;
}

Task<Result<>> ProxyInstance::update_servers(const ServersByBackend& by_route, uint64_t index) {
  // The filter opens before a server is added, and closes after it has drained.
  CO_TRYV(co_await update_filter(by_route));
  const ServersByBackend servers = config_.worker_servers(by_route);
  CO_TRYV(co_await servers_.reconcile(servers, index));
  co_return co_await update_filter(by_route);
}

Task<Result<>> ProxyInstance::update_filter(const ServersByBackend& desired) {
  std::set<ProxyTarget> targets;
  for (const auto& [backend, servers] : desired)
    for (const ProxyServer& server : servers) targets.insert(server.target);
  // A draining server keeps its exception, but never gains one, because a compromised proxy could report any
  // server as being in use.
  for (const ProxyServer& server : servers_in_use())
    if (allowed_ && allowed_->contains(server.target)) targets.insert(server.target);
  if (targets == allowed_) co_return Result<>{};
  CO_TRYV(co_await host_.allow_targets(container_.namespace_path(), targets));
  allowed_ = std::move(targets);
  co_return Result<>{};
}

void ProxyInstance::request_repair() {
  if (loop_.now() >= next_reload_at_ + kFailedReloadRetryDelay) config_.request_reload();
}

// ---- The configuration

Task<Result<>> ProxyInstance::configure(const ServersByBackend& by_route, bool may_reload) {
  const MonoTime now = loop_.now();
  if (now >= next_upgrade_check_at_) {
    next_upgrade_check_at_ = now + kProxyFileCheckInterval;
    // A reload also switches to an upgraded HAProxy executable.
    if (container_.is_outdated()) config_.request_reload();
  }
  const bool had_current_routes = config_.has_current_routes();
  co_await config_.update_worker(callbacks_.is_pass_due);
  // update_worker() may have changed the routes without a reload. The callback requests another update of the
  // servers, which disables those of the backends that are no longer routed to.
  if (!had_current_routes && config_.has_current_routes()) callbacks_.on_configured();

  if (!config_.needs_reload()) reload_result_ = {};
  if (!config_.needs_reload() || now < next_reload_at_ || !may_reload) co_return reload_result_;

  reload_result_ = co_await reload(by_route);
  // After a rejection, ProxyConfig::reload() has excluded the offending routes, so a second attempt can work.
  if (!reload_result_ && reload_result_.error().is(kProxyConfigRejected))
    reload_result_ = co_await reload(by_route);
  next_reload_at_ = reload_result_ ? now + kMinReloadInterval : loop_.now() + kFailedReloadRetryDelay;
  callbacks_.on_configured();
  co_return reload_result_;
}

// Reloads HAProxy with these servers. It records that the old worker is draining, and carries its request
// counters over.
Task<Result<>> ProxyInstance::reload(const ServersByBackend& by_route) {
  CO_TRYV(co_await servers_.retire_worker());
  // The leader must learn of the drain hold now, because a slow reload delays acknowledgements, too.
  callbacks_.on_drain_hold();

  RouteServers servers;
  for (const auto& [route_id, set] : by_route)
    std::ranges::transform(set, std::back_inserter(servers[route_id]), as_route_server);
  const auto stats = co_await route_stats();
  CO_TRYV(co_await config_.reload(std::move(servers)));
  log::debug("the ingress proxy has reloaded", {{"routes", config_.routes().size()}});
  servers_.on_reloaded();
  callbacks_.on_drain_hold();

  // The new worker counts from zero, so the totals from before the reload are kept. They already include
  // retired_counts_, and therefore replace it.
  if (!stats) co_return Result<>{};
  retired_counts_.clear();
  for (const auto& [route_id, stat] : *stats) retired_counts_[route_id] = stat.counts;
  co_return Result<>{};
}

// ---- Statistics

Task<Result<RouteStats>> ProxyInstance::route_stats() {
  CO_TRY(const auto stats, co_await haproxy_.backend_stats());
  std::map<std::string_view, const ProxyStat*> by_backend;
  for (const ProxyStat& stat : stats) by_backend[stat.backend] = &stat;
  RouteStats by_route;
  for (const HttpRoute& route : config_.routes()) {
    if (const auto stat = by_backend.find(config_.backend_of(route.id)); stat != by_backend.end())
      by_route[route.id] = *stat->second;
    if (const auto retired = retired_counts_.find(route.id); retired != retired_counts_.end())
      by_route[route.id].counts += retired->second;
  }
  co_return by_route;
}

}  // namespace panal
