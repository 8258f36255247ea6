// Owns the packet filter in the proxy's network namespace, which lets the proxy connect only to the servers
// of its routes. A draining server keeps its exception, but never gains one, because a compromised proxy
// could report any server as being in use.
#pragma once
#include "agent/http_ingress/proxy_container.h"
#include "agent/http_ingress/server_tracker.h"

namespace panal {

class ProxyFilter {
 public:
  ProxyFilter(ProxyHost& host, const ProxyContainer& proxy) : host_(host), proxy_(proxy) {}

  // Call this for each container, whether it is new or adopted.
  void reset();
  // Installs the filter, unless that has succeeded since reset().
  Task<Result<>> install();
  // Allows the servers in `desired`, and those in `in_use` that are allowed already.
  Task<Result<>> update(const ServersByBackend& desired, std::set<ProxyServer> in_use);

 private:
  ProxyHost& host_;
  const ProxyContainer& proxy_;
  bool is_installed_ = false;
  std::optional<std::set<ProxyTarget>> allowed_;  // Unset if the filter's exceptions are unknown.
};

}  // namespace panal
