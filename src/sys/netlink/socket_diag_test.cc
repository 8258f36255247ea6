#include "sys/netlink/socket_diag.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <sys/socket.h>

#include "base/fd.h"

namespace panal {

// Returns the port, which the kernel chooses.
static uint16_t listen_on_free_port(const Fd& fd, const char* ipv4) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  REQUIRE(::inet_pton(AF_INET, ipv4, &address.sin_addr) == 1);
  socklen_t size = sizeof address;
  REQUIRE(::bind(fd.get(), reinterpret_cast<sockaddr*>(&address), size) == 0);
  REQUIRE(::listen(fd.get(), 1) == 0);
  REQUIRE(::getsockname(fd.get(), reinterpret_cast<sockaddr*>(&address), &size) == 0);
  return ntohs(address.sin_port);
}

TEST_CASE("socket diagnostics list listeners by their scope, without the embedded DNS server" *
          doctest::skip(::geteuid() != 0)) {
  const Fd any(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const Fd loopback(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const Fd dns(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const uint16_t any_port = listen_on_free_port(any, "0.0.0.0");
  const uint16_t loopback_port = listen_on_free_port(loopback, "127.0.0.1");
  const uint16_t dns_port = listen_on_free_port(dns, "127.0.0.11");

  const auto found = query_tcp_listeners(::getpid());
  if (!found && found.error().code == Code::kNotFound) return;  // The kernel has no socket diagnostics.
  REQUIRE(found.has_value());
  CHECK(found->reachable.contains(any_port));
  CHECK(found->loopback.contains(loopback_port));
  CHECK_FALSE(found->reachable.contains(loopback_port));
  if (dns_port != loopback_port) CHECK_FALSE(found->loopback.contains(dns_port));
}

}  // namespace panal
