#include "sys/loop/socket_address.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <array>

namespace panal {

static constexpr size_t kMappedIpv4Offset = 12;  // In ::ffff:0:0/96.

Result<SocketAddress> SocketAddress::parse(const HostPort& address) {
  SocketAddress out;
  auto* v4 = reinterpret_cast<sockaddr_in*>(&out.storage);
  auto* v6 = reinterpret_cast<sockaddr_in6*>(&out.storage);
  if (address.host.empty() || ::inet_pton(AF_INET, address.host.c_str(), &v4->sin_addr) == 1) {
    v4->sin_family = AF_INET;
    v4->sin_port = htons(address.port);
    out.size = sizeof *v4;
  } else if (::inet_pton(AF_INET6, address.host.c_str(), &v6->sin6_addr) == 1) {
    v6->sin6_family = AF_INET6;
    v6->sin6_port = htons(address.port);
    out.size = sizeof *v6;
  } else {
    return fail(Code::kInvalid, "not an IP address: " + address.host);
  }
  return out;
}

SocketAddress SocketAddress::local_end(int socket) {
  SocketAddress out;
  return ::getsockname(socket, out.get(), &out.size) == 0 ? out : SocketAddress{};
}

SocketAddress SocketAddress::remote_end(int socket) {
  SocketAddress out;
  return ::getpeername(socket, out.get(), &out.size) == 0 ? out : SocketAddress{};
}

static std::string ip_text(int family, const void* bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(family, bytes, text.data(), text.size()) ? text.data() : "";
}

HostPort SocketAddress::host_port() const {
  if (family() == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(&storage);
    return {ip_text(AF_INET, &v4->sin_addr), ntohs(v4->sin_port)};
  }
  if (family() != AF_INET6) return {};
  const auto* v6 = reinterpret_cast<const sockaddr_in6*>(&storage);
  const bool is_ipv4 = IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr);
  return {is_ipv4 ? ip_text(AF_INET, &v6->sin6_addr.s6_addr[kMappedIpv4Offset])
                  : ip_text(AF_INET6, &v6->sin6_addr),
          ntohs(v6->sin6_port)};
}

}  // namespace panal
