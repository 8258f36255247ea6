// Recovers the paths that an earlier daemon process has left in the WireGuard device. It is the inverse of
// DeviceTable. This code does no I/O.
#pragma once
#include "io/tunnel.h"
#include "network/wireguard/membership.h"

namespace panal::wireguard {

struct InheritedPath {
  NodeIndex peer = kNoNode;
  std::string public_key;  // The member's key or its next key.
  NodeIndex carrier = kNoNode;
  bool has_live_session = false;  // The device has the peer, and a WireGuard session with its carrier.
};

struct InheritedPaths {
  NodeIndex default_relay = kNoNode;
  std::vector<InheritedPath> paths;
};

// Derives each member's carrier and the default relay from the allowed addresses of the device's peers.
// Ignores the peers that are not members.
InheritedPaths find_inherited_paths(const Membership& membership,
                                    const std::vector<TunnelPeerStatus>& device);

}  // namespace panal::wireguard
