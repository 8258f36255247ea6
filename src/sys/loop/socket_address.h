// Converts between an IP address with a port and the kernel's socket addresses.
#pragma once
#include <sys/socket.h>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;

  // An empty host is 0.0.0.0.
  static Result<SocketAddress> parse(const HostPort& address);
  // Both return an address without a family if the socket has no such end.
  static SocketAddress local_end(int socket);
  static SocketAddress remote_end(int socket);

  int family() const { return storage.ss_family; }
  sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  // An IPv4 address of a dual-stack socket is returned as IPv4. The host is empty for other families than IP.
  HostPort host_port() const;
};

}  // namespace panal
