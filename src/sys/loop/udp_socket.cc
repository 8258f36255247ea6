#include "sys/loop/udp_socket.h"

#include <array>

#include "sys/loop/socket_address.h"

namespace panal {

static constexpr size_t kMaxDatagramBytes = 64 << 10;

Result<> UdpSocket::send(const HostPort& destination, std::string_view payload) {
  if (fd_.is_closed()) return fail(Code::kCancelled, "the socket is closed");
  TRY(const SocketAddress address, SocketAddress::parse(destination));
  if (::sendto(fd_.get(), payload.data(), payload.size(), MSG_DONTWAIT, address.get(), address.size) < 0)
    return fail(sys_error(errno, "send to", destination.text()));
  return {};
}

Task<Result<Datagram>> UdpSocket::receive() {
  while (co_await fd_.readable() != AsyncFd::Ready::kClosed && !fd_.is_closed()) {
    // An ICMP socket cannot report the size of a datagram in advance, as a UDP socket does with MSG_TRUNC.
    // Only the loop's thread receives, so all sockets share one buffer.
    static std::array<char, kMaxDatagramBytes> buffer;
    SocketAddress source;
    const ssize_t size =
        ::recvfrom(fd_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT, source.get(), &source.size);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) continue;
    if (size < 0) co_return fail(sys_error(errno, "receive a datagram"));
    co_return Datagram{source.host_port(), std::string(buffer.data(), static_cast<size_t>(size))};
  }
  co_return fail(Code::kCancelled, "the socket is closed");
}

}  // namespace panal
