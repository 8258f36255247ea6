// Keeps a current copy of the host's CAs for the proxy, while any backend verifies its servers.
#pragma once
#include <algorithm>
#include <span>

#include "agent/http_ingress/proxy_instance.h"
#include "agent/http_ingress/route_endpoints.h"

namespace panal {

class TrustedCas {
 public:
  const std::string& pem() const { return pem_; }

  void update(std::span<const HttpRoute> backends, ProxyHost& host, MonoTime now) {
    if (std::ranges::none_of(backends, verifies_servers)) {
      *this = {};
    } else if (now >= next_read_at_) {
      pem_ = host.read_trusted_cas();
      next_read_at_ = now + kProxyFileCheckInterval;
    }
  }

  // HAProxy would reject the whole configuration for a server that needs CAs and has none.
  void remove_unverifiable_servers(std::span<const HttpRoute> backends, RouteTargets& targets) const {
    for (const HttpRoute& backend : backends) {
      if (!pem_.empty() || !verifies_servers(backend)) continue;
      targets.servers[backend.id].clear();
      targets.errors[backend.id] = "this node has no CA certificates: install the package ca-certificates";
    }
  }

 private:
  static bool verifies_servers(const HttpRoute& backend) {
    return backend.protocol == RouteProtocol::kVerifiedHttps;
  }

  std::string pem_;
  MonoTime next_read_at_;
};

}  // namespace panal
