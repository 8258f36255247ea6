#include "agent/http_ingress/secondary_proxy.h"

#include "base/log.h"

namespace panal {

// The primary proxy accepts no changes while it reloads, so it waits until a deployment has probably ended.
static constexpr Duration kRouteSettleTime = 30s;

static ProxyContainer::Deps secondary_deps(ProxyContainer::Deps deps, const ProxyContainer& primary) {
  deps.dir += "/secondary";
  deps.primary = &primary;
  return deps;
}

SecondaryProxy::SecondaryProxy(Loop& loop, ProxyInstance& primary, ProxyContainer::Deps deps,
                               ProxyInstance::Callbacks callbacks)
    : loop_(loop),
      primary_(primary),
      proxy_(loop, secondary_deps(std::move(deps), primary.container()), std::move(callbacks)) {}

bool SecondaryProxy::is_ready() const {
  return !primary_.config().needs_secondary() ||
         (proxy_.container().is_running() && proxy_.config().has_current_routes());
}

Task<void> SecondaryProxy::prepare(ProxyConfig::Desired desired) {
  ProxyContainer& container = proxy_.container();
  if (!container.live()) {
    if (!primary_.config().needs_secondary()) co_return;
    has_failed_ = false;
    if (const auto started = co_await container.start(); !started)
      co_return co_await on_error(started.error());
    proxy_.reset();
  }
  // The container has exited, or a user has paused or restarted it.
  if (!container.is_intact())
    co_return co_await on_error({Code::kInternal, "it has exited or was restarted"});
  if (co_await is_unused()) co_return co_await remove_or_warn();

  if (proxy_.config().set_desired(std::move(desired))) changed_at_ = loop_.now();
  // Once the routes have stopped changing, the primary proxy does its postponed reload.
  if (primary_.config().needs_secondary() && loop_.now() >= changed_at_ + kRouteSettleTime)
    primary_.config().request_reload();
  if (const auto refreshed = co_await proxy_.refresh_servers(); !refreshed)
    co_await on_error(refreshed.error());
}

Task<void> SecondaryProxy::update_servers(const ServersByBackend& by_route, uint64_t index) {
  if (!proxy_.container().is_running()) co_return;
  auto updated = co_await proxy_.refresh_servers();  // It may have failed in prepare().
  if (updated) updated = co_await proxy_.update_servers(by_route, index);
  if (!updated) co_await on_error(updated.error());
}

Task<void> SecondaryProxy::configure(const ServersByBackend& by_route) {
  if (!proxy_.container().is_running() || !proxy_.servers().is_known()) co_return;
  const auto configured = co_await proxy_.configure(by_route, /*may_reload=*/true);
  if (!configured) co_await on_error(configured.error());
}

// Returns true once the primary proxy no longer needs this one and has no old workers. An old worker may
// still forward requests, or carry a WebSocket.
Task<bool> SecondaryProxy::is_unused() {
  if (primary_.config().needs_secondary() || primary_.config().needs_reload()) co_return false;
  const auto processes = co_await primary_.processes();
  co_return processes && processes->old_workers.empty();
}

Task<void> SecondaryProxy::remove_or_warn() {
  if (const auto removed = co_await remove(); !removed)
    log::warn("failed to remove the secondary ingress proxy", {{"error", removed.error().message}});
}

Task<Result<>> SecondaryProxy::remove() {
  co_await read_stats();
  CO_TRYV(co_await proxy_.container().remove());
  // The container's request counts are carried over, but only for the routes that still exist.
  std::map<std::string, RequestCounts> counts;
  for (const HttpRoute& route : primary_.config().routes()) {
    counts[route.id] = earlier_counts_[route.id];
    counts[route.id] += last_stats_[route.id].counts;
  }
  earlier_counts_ = std::move(counts);
  last_stats_.clear();
  co_return Result<>{};
}

// Makes the primary proxy reload, so that it takes over all routes. A secondary container that still runs
// keeps serving until then. It is then removed even if it has connections, because servers that it fails to
// drain would keep the node from confirming to the leader that removed tasks get no more requests.
Task<void> SecondaryProxy::on_error(Error error) {
  if (!std::exchange(has_failed_, true))
    log::warn("the secondary ingress proxy has failed", {{"error", error.message}});
  if (primary_.config().needs_secondary()) primary_.config().request_reload();
  const bool has_taken_over = !primary_.config().needs_reload() &&
                              primary_.servers().tracker().old_worker_time_left(loop_.now()) == 0s;
  if (has_taken_over || !proxy_.container().is_intact()) co_await remove_or_warn();
}

// ---- Statistics

Task<void> SecondaryProxy::read_stats() {
  if (!proxy_.container().is_running()) co_return;
  auto stats = co_await proxy_.route_stats();
  if (stats && proxy_.container().is_running()) last_stats_ = std::move(*stats);
}

Task<void> SecondaryProxy::add_stats_to(RouteStats& stats) {
  co_await read_stats();
  for (const auto& [route_id, counts] : earlier_counts_) stats[route_id].counts += counts;
  for (const auto& [route_id, stat] : last_stats_) {
    ProxyStat& total = stats[route_id];
    total.counts += stat.counts;
    total.response_time_ms = std::max(total.response_time_ms, stat.response_time_ms);
  }
}

}  // namespace panal
