#include "node/transport/data_port_check.h"

#include "base/log.h"

namespace panal {

void DataPortCheck::open(uint16_t port) {
  if (socket_) return;
  // The check sends no multicast. It uses this call for a UDP socket that is bound for IPv4 and IPv6.
  auto opened = network_.open_multicast(port);  // This also opens the port in the host's firewall.
  has_failed_ = !opened;
  if (!opened) return log::warn("failed to test the VXLAN port", {{"error", opened.error().message}});
  socket_ = std::move(*opened);
  port_ = port;
  scope_.spawn(receive_loop(socket_));
}

void DataPortCheck::close() {
  has_failed_ = false;
  senders_.clear();
  if (const auto socket = std::exchange(socket_, nullptr)) socket->close();
}

bool DataPortCheck::send_to(const TunnelMember& node) {
  if (!socket_) return false;
  (void)socket_->send({outer_data_address(node), port_}, directory_.own_id());  // An error counts as a loss.
  return true;
}

// Records the senders of datagrams whose payload is the ID of a known node.
Task<void> DataPortCheck::receive_loop(std::shared_ptr<DatagramSocket> socket) {
  for (;;) {
    auto datagram = co_await socket->receive();
    // close() has ended this check, so the result must not affect a later one.
    if (socket != socket_) break;
    if (!datagram) {
      has_failed_ = true;
      break;
    }
    if (directory_.find(datagram->payload)) senders_.insert(std::move(datagram->payload));
  }
}

}  // namespace panal
