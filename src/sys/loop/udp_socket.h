// Implements DatagramSocket on a bound UDP socket. An IPv6 socket without IPV6_V6ONLY serves both IP
// versions.
#pragma once
#include "io/datagram_socket.h"
#include "sys/loop/async_fd.h"

namespace panal {

class UdpSocket final : public DatagramSocket {
 public:
  UdpSocket(AsioLoop& loop, Fd fd) : fd_(loop, std::move(fd)) {}

  Result<> send(const HostPort& destination, std::string_view payload) override;
  Task<Result<Datagram>> receive() override;
  void close() override { fd_.close(); }
  const AsyncFd& fd() const { return fd_; }

 private:
  AsyncFd fd_;
};

}  // namespace panal
