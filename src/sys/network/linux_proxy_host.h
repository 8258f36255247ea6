// Implements ProxyHost with Unix sockets and nftables. It has no state: the filter lives in the proxy's
// namespace and ends with it.
//
// The proxy is the haproxy process of the HTTP ingress. The filter lets it open connections only to its
// targets, which are pairs of an IPv4 address and a port.
#pragma once
#include "base/system_cas.h"
#include "io/proxy_host.h"
#include "sys/loop/asio_loop.h"

namespace panal {

class LinuxProxyHost final : public ProxyHost {
 public:
  explicit LinuxProxyHost(AsioLoop& loop) : loop_(loop) {}

  std::string find_haproxy() override;
  std::string read_trusted_cas() override { return read_system_cas(); }
  Task<Result<std::string>> exchange(std::string path, std::string request, Duration timeout) override;
  Task<Result<>> install_filter(std::string ns_path) override;
  Task<Result<>> allow_targets(std::string ns_path, std::set<ProxyTarget> targets) override;
  Task<Result<>> probe(std::string ns_path, ProxyTarget target, std::string tls_name,
                       Duration timeout) override;
  Task<Result<std::vector<std::string>>> resolve(std::string name) override;

 private:
  AsioLoop& loop_;
};

}  // namespace panal
