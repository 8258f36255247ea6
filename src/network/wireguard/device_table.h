// The desired peers of the WireGuard device. The table turns carriers into allowed addresses, and collects
// the peers that have changed since the last update, so that an update costs nothing for the others. This
// code does no I/O.
#pragma once
#include <map>
#include <set>

#include "io/tunnel.h"
#include "network/wireguard/topology.h"

namespace panal::wireguard {

// The arguments of Tunnel::update_peers().
struct DeviceUpdate {
  std::vector<TunnelPeer> changed;
  std::vector<std::string> removed;
  bool is_empty() const { return changed.empty() && removed.empty(); }
};

class DeviceTable {
 public:
  // Adds a peer, or changes its keys or its keepalive interval. `standby_key` may be empty. Otherwise, the
  // device gets a second peer without allowed addresses, whose handshake shows that the node has switched.
  void set_peer(NodeIndex peer, const std::string& public_key, const std::string& standby_key,
                Duration keepalive);
  void remove_peer(NodeIndex peer);
  // `carrier` is the peer itself or another peer of this table.
  void set_carrier(NodeIndex peer, NodeIndex carrier);
  // The default relay carries the traffic of all nodes that are not in this table. It may be kNoNode.
  void set_default_relay(NodeIndex relay);
  NodeIndex default_relay() const { return default_relay_; }
  // Discards the peer's WireGuard session, so that its next packet starts a handshake with `endpoint`.
  void reconnect(NodeIndex peer, std::string endpoint);

  // Replaces the pending changes with the differences between the table and the device. Endpoints are not
  // compared, and a pending reconnect() stays.
  void compare(const std::vector<TunnelPeerStatus>& device);
  // Returns the peers that have changed or were removed since the last call, and forgets those changes.
  DeviceUpdate take_update();

 private:
  struct Entry {
    std::string public_key;
    std::string standby_key;
    Duration keepalive{};
    NodeIndex carrier = kNoNode;
    std::set<NodeIndex> carried;  // The peers whose carrier this one is, which may include itself.
  };
  void remove_keys(const Entry& entry);
  std::vector<std::string> allowed_addresses(NodeIndex peer, const Entry& entry) const;

  std::map<NodeIndex, Entry> entries_;
  NodeIndex default_relay_ = kNoNode;
  std::set<NodeIndex> changed_;
  std::map<NodeIndex, std::string> new_endpoints_;
  std::set<std::string> removed_keys_;
};

}  // namespace panal::wireguard
