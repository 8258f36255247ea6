// Implements MulticastSocket with one UDP socket for both IP versions. It uses the groups 239.255.79.46 and
// ff02::7946 with a hop limit of 1, on all interfaces except VPNs and the bridges of containers.
#pragma once
#include "io/host_network.h"
#include "sys/loop/udp_socket.h"

namespace panal {

class LanSocket final : public MulticastSocket {
 public:
  // `on_close` is called once.
  static Result<std::unique_ptr<LanSocket>> open(AsioLoop& loop, uint16_t port,
                                                 std::function<void()> on_close);
  LanSocket(AsioLoop& loop, Fd fd, uint16_t port, std::function<void()> on_close)
      : socket_(loop, std::move(fd)), port_(port), on_close_(std::move(on_close)) {}
  ~LanSocket() override { close(); }

  Result<> send(const HostPort& destination, std::string_view payload) override {
    return socket_.send(destination, payload);
  }
  Task<Result<Datagram>> receive() override { return socket_.receive(); }
  void close() override;
  void multicast(std::string_view payload) override;
  void join_group() override;
  // Joins the groups on new interfaces, if join_group() has been called.
  void on_addresses_changed();

 private:
  UdpSocket socket_;
  const uint16_t port_;
  std::function<void()> on_close_;
  bool is_member_ = false;
};

}  // namespace panal
