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
    if (const auto started = co_await container.start(); !started)
      co_return co_await abandon(started.error());
    proxy_.reset();
  }
  if (!container.is_intact()) co_return co_await abandon({Code::kInternal, "it has exited or was restarted"});
  if (co_await is_unused()) co_return co_await remove();

  if (proxy_.config().set_desired(std::move(desired))) changed_at_ = loop_.now();
  if (primary_.config().needs_secondary() && loop_.now() >= changed_at_ + kRouteSettleTime)
    primary_.config().request_reload();
  if (const auto refreshed = co_await proxy_.refresh_servers(); !refreshed)
    co_await abandon(refreshed.error());
}

Task<void> SecondaryProxy::update_servers(const ServersByBackend& by_route, uint64_t index) {
  if (!proxy_.container().is_running()) co_return;
  if (const auto updated = co_await proxy_.update_servers(by_route, index); !updated)
    co_await abandon(updated.error());
}

Task<void> SecondaryProxy::configure(const ServersByBackend& by_route) {
  if (!proxy_.container().is_running()) co_return;
  const auto configured = co_await proxy_.configure(by_route, /*may_reload=*/true);
  if (!configured) co_await abandon(configured.error());
}

// An old worker of the primary proxy may still forward requests, or carry a WebSocket.
Task<bool> SecondaryProxy::is_unused() {
  if (primary_.config().needs_secondary() || primary_.config().needs_reload()) co_return false;
  const auto processes = co_await primary_.processes();
  co_return processes && processes->old_workers.empty();
}

Task<void> SecondaryProxy::remove() {
  const auto stats = co_await proxy_.route_stats();
  if (const auto removed = co_await proxy_.container().remove(); !removed)
    log::warn("failed to remove the secondary ingress proxy", {{"error", removed.error().message}});
  else if (stats)
    primary_.add_counts(*stats);
}

Task<void> SecondaryProxy::abandon(Error error) {
  log::warn("the secondary ingress proxy has failed", {{"error", error.message}});
  if (primary_.config().needs_secondary()) primary_.config().request_reload();
  co_await remove();
}

}  // namespace panal
