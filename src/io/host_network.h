// The host's place in the network, as a swarm node needs it to follow address changes and to find other nodes
// again. sys/network implements it on Linux, and the simulator on its virtual network.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "io/datagram_socket.h"

namespace panal {

struct InterfaceAddress {
  std::string interface, address;
  int prefix_length = 0;
  bool is_temporary = false;  // An IPv6 privacy address, or one that is deprecated.
  // The interface is point-to-point, such as a user's VPN. LAN discovery skips it, and an address that was
  // detected on it never moves to another interface.
  bool is_point_to_point = false;
  bool operator==(const InterfaceAddress&) const = default;
};

// A UDP socket that can also reach all hosts on the local links.
class MulticastSocket : public DatagramSocket {
 public:
  // Sends the datagram to the swarm's link-local group at this socket's port, through every LAN interface.
  virtual void multicast(std::string_view payload) = 0;
  // Receives the datagrams for that group from now on, also on interfaces that appear later.
  virtual void join_group() = 0;
};

class HostNetwork {
 public:
  virtual ~HostNetwork() = default;
  // Returns the usable addresses of the interfaces that are up, without loopback and link-local ones.
  virtual Result<std::vector<InterfaceAddress>> addresses() = 0;
  // Returns the source address of the host's route to an IP address, or an empty string without a route.
  virtual std::string source_address(const std::string& destination) = 0;
  // Returns the name of the user's WireGuard or TUN interface that has the local address, or an empty string.
  // The swarm's own tunnel does not count. /info uses it to note that traffic is encrypted twice.
  virtual std::string find_vpn_interface(const std::string& /*local_address*/) { return ""; }
  // Calls `on_change` whenever the result of addresses() may have changed. It replaces the previous callback,
  // and null ends the notifications.
  virtual void watch(std::function<void()> on_change) = 0;
  // Returns the IP addresses of a host name.
  virtual Task<Result<std::vector<std::string>>> resolve(std::string name) = 0;
  // Binds the port for IPv4 and IPv6, and opens it in the host's firewall until the socket is closed.
  virtual Result<std::unique_ptr<MulticastSocket>> open_multicast(uint16_t port) = 0;
};

}  // namespace panal
