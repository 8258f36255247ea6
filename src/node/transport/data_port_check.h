// Tests the VXLAN port before a swarm leaves the tunnel, while no VXLAN device on the host has that port.
// Each node sends its ID to the nodes that it checks, and remembers the IDs that it receives. The datagrams
// are not authenticated, because a forged one can only make a check pass.
//
// The tunnel is the WireGuard transport. Without it, overlay traffic needs the VXLAN port between the nodes.
#pragma once
#include "io/host_network.h"
#include "node/transport/peer_directory.h"

namespace panal {

class DataPortCheck {
 public:
  DataPortCheck(HostNetwork& network, const PeerDirectory& directory)
      : network_(network), directory_(directory) {}

  // Does nothing if a port is open already. If the port cannot be bound, this node's paths stay untested in
  // both directions.
  void open(uint16_t port);
  // Releases the port at once and forgets the senders.
  void close();
  // Waits after close() until the socket is destroyed.
  Task<void> join() { co_await scope_.join(); }

  // Returns false if the port is not open.
  bool send_to(const TunnelMember& node);
  // Returns true if a datagram of the node has arrived, or if this node cannot test that.
  bool has_passed(const std::string& node_id) const { return has_failed_ || senders_.contains(node_id); }

 private:
  Task<void> receive_loop(std::shared_ptr<DatagramSocket> socket);

  HostNetwork& network_;
  const PeerDirectory& directory_;
  std::shared_ptr<DatagramSocket> socket_;  // Null while the port is closed.
  uint16_t port_ = 0;
  bool has_failed_ = false;
  std::set<std::string> senders_;  // Node IDs.
  Scope scope_;
};

}  // namespace panal
