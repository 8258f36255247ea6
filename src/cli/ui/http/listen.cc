#include "cli/ui/http/listen.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>

#include "sys/loop/async_fd.h"

namespace panal::cli {

Result<ListeningSocket> listen_on(const std::string& address, uint16_t port) {
  ListeningSocket out;
  TRY(out.socket, listen_tcp(address, port));
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  if (::getsockname(out.socket.get(), reinterpret_cast<sockaddr*>(&bound), &size) != 0)
    return fail(sys_error(errno, "getsockname"));
  const bool is_v6 = bound.ss_family == AF_INET6;
  out.port = ntohs(is_v6 ? reinterpret_cast<const sockaddr_in6*>(&bound)->sin6_port
                         : reinterpret_cast<const sockaddr_in*>(&bound)->sin_port);
  return out;
}

}  // namespace panal::cli
