#include "sys/netlink/socket_diag.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>

#include "sys/netlink/message.h"
#include "sys/netlink/namespaces.h"

namespace panal {

// Returns the socket's IPv4 address in host byte order. A dual-stack socket, as Java creates, has it in the
// mapped form ::ffff:127.0.0.1.
static std::optional<uint32_t> bound_ipv4_address(const inet_diag_msg& listener) {
  const auto& words = listener.id.idiag_src;
  if (listener.idiag_family == AF_INET) return ntohl(words[0]);
  if (words[0] == 0 && words[1] == 0 && ntohl(words[2]) == 0xffff) return ntohl(words[3]);
  return std::nullopt;
}

static void add_tcp_listener(const inet_diag_msg& listener, TcpListeners& listeners) {
  constexpr uint32_t kEmbeddedDnsAddress = 0x7f00000b;  // 127.0.0.11
  const auto ipv4 = bound_ipv4_address(listener);
  if (ipv4 == kEmbeddedDnsAddress) return;
  const auto& words = listener.id.idiag_src;
  const bool is_loopback =
      ipv4 ? (*ipv4 >> 24) == 127 : words[0] == 0 && words[1] == 0 && words[2] == 0 && ntohl(words[3]) == 1;
  (is_loopback ? listeners.loopback : listeners.reachable).insert(ntohs(listener.id.idiag_sport));
}

// The kernel produces each part of a dump before a call returns, so the socket never has to wait.
static Result<> dump_tcp_listeners(int fd, uint8_t family, TcpListeners& listeners) {
  constexpr uint32_t kListenState = 10;  // TCP_LISTEN
  netlink::Message message(SOCK_DIAG_BY_FAMILY, NLM_F_DUMP);
  auto* request = message.body<inet_diag_req_v2>();
  request->sdiag_family = family;
  request->sdiag_protocol = IPPROTO_TCP;
  request->idiag_states = 1U << kListenState;
  if (::send(fd, message.header, message.header->nlmsg_len, 0) < 0)
    return fail(sys_error(errno, "request the listening sockets"));

  alignas(8) std::array<char, 16 << 10> buffer{};
  for (;;) {
    int size = static_cast<int>(::recv(fd, buffer.data(), buffer.size(), 0));
    if (size < 0) return fail(sys_error(errno, "receive the listening sockets"));
    for (const auto* header = reinterpret_cast<const nlmsghdr*>(buffer.data()); mnl_nlmsg_ok(header, size);
         header = mnl_nlmsg_next(header, &size)) {
      const void* payload = mnl_nlmsg_get_payload(header);
      if (header->nlmsg_type == SOCK_DIAG_BY_FAMILY) {
        add_tcp_listener(*static_cast<const inet_diag_msg*>(payload), listeners);
        continue;
      }
      // Both NLMSG_DONE and NLMSG_ERROR begin with an error number.
      if (const int status = *static_cast<const int*>(payload); status < 0)
        return fail(sys_error(-status, "list the listening sockets"));
      return {};
    }
  }
}

Result<TcpListeners> query_tcp_listeners(int pid) {
  TRY(const auto entered, NamespaceGuard::enter("/proc/" + std::to_string(pid) + "/ns/net"));
  const Fd fd(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_SOCK_DIAG));
  if (!fd) return fail(sys_error(errno, "open a socket for diagnostics"));
  TcpListeners listeners;
  TRYV(dump_tcp_listeners(fd.get(), AF_INET, listeners));
  TRYV(dump_tcp_listeners(fd.get(), AF_INET6, listeners));
  return listeners;
}

}  // namespace panal
