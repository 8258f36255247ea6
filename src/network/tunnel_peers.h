// The peers that a WireGuard device should have. The table turns each change into edits that leave unchanged
// prefixes in place at all times, and it can configure a new device from scratch. This code does no I/O.
//
// A prefix is one of a peer's allowed IPs, and belongs to only one peer at a time. A node has a tunnel
// address, whose traffic another node may relay, and a link address, which is reached only directly.
#pragma once
#include <map>
#include <set>

#include "io/tunnel.h"
#include "network/ipv4.h"

namespace panal {

constexpr size_t kTunnelKeyBytes = 32;
// Returns the bytes of a key in canonical base64.
Result<std::string> decode_tunnel_key(const std::string& key);
Result<> validate_tunnel_peer(const TunnelPeer& peer);

// Removes a peer, or else creates or changes it.
struct TunnelPeerEdit {
  std::string public_key;
  bool remove = false;
  std::string endpoint = {};  // Empty to keep the current one.
  Duration keepalive{};
  std::vector<std::string> add_allowed = {};  // The device takes them from their previous peers.
  bool operator==(const TunnelPeerEdit&) const = default;
};
using TunnelPeerEdits = std::vector<TunnelPeerEdit>;

class TunnelPeerTable {
 public:
  // Returns a table with the peers of a device.
  static TunnelPeerTable adopt(const std::vector<TunnelPeerStatus>& device);

  TunnelPeerEdits remove(const std::vector<std::string>& public_keys);
  // Adds or changes the peers, which must be valid, and returns the edits that do the same to the device.
  TunnelPeerEdits update(const std::vector<TunnelPeer>& changed);
  // Remembers where the peers have roamed to, for the next device.
  void note_endpoints(const std::vector<TunnelPeerStatus>& device);

  // Returns the edits that make a device equal to the table.
  TunnelPeerEdits reconcile(const std::vector<TunnelPeerStatus>& device) const;
  // Returns edits that make the device send a packet to each peer with an endpoint.
  TunnelPeerEdits keepalive_edits(const std::vector<std::string>& public_keys) const;
  std::vector<std::string> public_keys() const;
  // Returns the tunnel address of the peer that decrypts packets for `address`: the node itself or a relay.
  // It is empty if there is none. The tunnel's filter uses it to keep an encrypted network's traffic away
  // from relays that are not attached to that network.
  std::string carrier_of(const std::string& address) const;

 private:
  using Prefix = std::pair<Ip4, int>;  // The first address and the length.
  struct Entry {
    std::string address, endpoint;
    Duration keepalive{};
    std::set<Prefix> allowed;
  };

  std::map<std::string, Entry> peers_;    // By public key.
  std::map<Prefix, std::string> owners_;  // The public key of the peer that has each prefix.
};

}  // namespace panal
