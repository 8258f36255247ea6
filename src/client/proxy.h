// Applies HTTP_PROXY, HTTPS_PROXY and NO_PROXY to connections to a daemon at a tcp:// address.
#pragma once
#include <optional>
#include <string>

#include "base/fd.h"
#include "base/host_port.h"
#include "client/dial.h"

namespace panal::client {

struct Proxy {
  HostPort address;
  std::string authorization;  // the value of the Proxy-Authorization header, or empty
  bool tls = false;           // an https:// proxy
};

// The host and port of a tcp:// address; nullopt for other schemes.
std::optional<HostPort> tcp_endpoint(const Address& address);
// The proxy that the environment selects for this daemon. Loopback addresses never use one.
Result<std::optional<Proxy>> find_proxy(const Address& address);
// As in Docker, the TLS settings for the daemon also apply to an https:// proxy.
Result<Fd> connect_to_proxy(const Proxy& proxy, const Address& daemon);
// Requests a tunnel to `target` from the proxy at the other end of `fd`.
Result<> open_tunnel(int fd, const Proxy& proxy, const HostPort& target);

}  // namespace panal::client
