// Reports the addresses to which the node's proxy may still send requests. It has no state of its own.
#pragma once
#include "agent/http_ingress/node_routes.h"
#include "agent/http_ingress/proxy_instance.h"

namespace panal {

class ServerAddresses final : public ProxiedAddresses {
 public:
  struct Deps {
    Loop& loop;
    Containers& containers;
    const ProxyInstance& proxy;
    const NodeRoutes& routes;
    const RouteTargets& targets;
    const CancelToken& stop;
  };
  explicit ServerAddresses(Deps deps) : deps_(deps) {}

  std::set<std::string> proxied_addresses() const override;
  Task<void> wait_for_release(const Container& container, std::string address) const override;

 private:
  std::set<ProxyServer> possible_servers() const;

  const Deps deps_;
};

}  // namespace panal
