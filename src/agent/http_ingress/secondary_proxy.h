// Runs a second HAProxy while the primary one puts off a reload that many certificates would make slow. It
// has all routes and no certificates, so it reloads quickly, and the primary proxy forwards the sites whose
// rules it lacks. The primary proxy reloads once the routes have settled, or at once if the secondary one
// fails. The caller serializes the coroutines.
#pragma once
#include "agent/http_ingress/proxy_instance.h"

namespace panal {

class SecondaryProxy {
 public:
  // `deps` are those of `primary`.
  SecondaryProxy(Loop& loop, ProxyInstance& primary, ProxyContainer::Deps deps,
                 ProxyInstance::Callbacks callbacks);

  ProxyInstance& instance() { return proxy_; }
  const ProxyInstance& instance() const { return proxy_; }
  // Returns false while the primary proxy must keep its maps, because this one lacks their routes.
  bool is_ready() const;

  // Starts or removes the container, as the primary proxy's configuration requires, and reads its servers.
  Task<void> prepare(ProxyConfig::Desired desired);
  // These two do nothing without a container. See ProxyInstance.
  Task<void> update_servers(const ServersByBackend& by_route, uint64_t index);
  Task<void> configure(const ServersByBackend& by_route);
  Task<Result<>> remove();

  // Adds what this proxy has served to `stats`, also after its container is gone. It may run at any time.
  Task<void> add_stats_to(RouteStats& stats);

 private:
  Task<bool> is_unused();
  Task<void> remove_or_warn();
  Task<void> on_error(Error error);
  Task<void> read_stats();

  Loop& loop_;
  ProxyInstance& primary_;
  ProxyInstance proxy_;
  MonoTime changed_at_;                                  // When the routes or the certificates last changed.
  bool has_failed_ = false;                              // Only limits the warning to one for each container.
  RouteStats last_stats_;                                // Of the current container.
  std::map<std::string, RequestCounts> earlier_counts_;  // Of the removed containers, by route ID.
};

}  // namespace panal
