#include "sys/loop/udp_socket.h"

#include "sys/loop/socket_address.h"

namespace panal {

Result<> UdpSocket::send(const HostPort& destination, std::string_view payload) {
  if (fd_.is_closed()) return fail(Code::kCancelled, "the socket is closed");
  TRY(const SocketAddress address, SocketAddress::parse(destination));
  if (::sendto(fd_.get(), payload.data(), payload.size(), MSG_DONTWAIT, address.get(), address.size) < 0)
    return fail(sys_error(errno, "send to", destination.text()));
  return {};
}

Task<Result<Datagram>> UdpSocket::receive() {
  while (co_await fd_.readable() != AsyncFd::Ready::kClosed && !fd_.is_closed()) {
    const ssize_t size = ::recv(fd_.get(), nullptr, 0, MSG_DONTWAIT | MSG_PEEK | MSG_TRUNC);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    if (size < 0) co_return fail(sys_error(errno, "receive a datagram"));

    std::string payload(static_cast<size_t>(size), '\0');
    SocketAddress source;
    if (::recvfrom(fd_.get(), payload.data(), payload.size(), MSG_DONTWAIT, source.get(), &source.size) ==
        size)
      co_return Datagram{source.host_port(), std::move(payload)};
  }
  co_return fail(Code::kCancelled, "the socket is closed");
}

}  // namespace panal
