// What path selection needs to know about the swarm, and what it reports about each peer. Nodes are
// identified by the index from which their tunnel address is derived. This directory uses these terms:
//
// - device: the kernel's WireGuard interface
// - endpoint: the outer IP address and UDP port of a peer, which are those of its host
// - link: the direct route to a peer
// - path: the route of a peer's traffic, over the link or through a relay
// - relay: a manager that forwards packets between two nodes that have no working link
// - carrier: the node to which a peer's packets are sent, which is the peer itself or a relay
#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"

namespace panal::wireguard {

using NodeIndex = uint32_t;
constexpr NodeIndex kNoNode = 0;

struct Member {
  std::string id;
  NodeIndex index = kNoNode;
  std::string public_key;
  std::string address;  // The advertised IP address, without a port. It may be empty or private.
  bool is_manager = false;
  // The key to which the node is about to switch, or empty. Peers accept it from its first handshake on.
  std::string next_public_key;
  // The public IP addresses at which other nodes have reached a manager behind NAT.
  std::vector<std::string> public_addresses = {};
  bool operator==(const Member&) const = default;
};

// An encrypted overlay network to which this node is attached.
struct EncryptedNetwork {
  uint32_t vni = 0;
  std::vector<NodeIndex> members;
  bool operator==(const EncryptedNetwork&) const = default;
};

struct Topology {
  NodeIndex self = kNoNode;
  // The nodes of the swarm, including this one. Nodes without an index or a key are ignored. A node that is
  // joining needs only itself and the managers.
  std::vector<Member> members;
  // The manager that the leader has chosen as the relay. Nodes that cannot reach it use another manager.
  NodeIndex relay = kNoNode;
  std::vector<EncryptedNetwork> encrypted_networks;
  bool operator==(const Topology&) const = default;
};

// The outer addresses and ports that have worked, such as "192.0.2.1:7946", by node ID and the newest first.
using WorkingEndpoints = std::map<std::string, std::vector<std::string>>;

enum class PathState {
  kIdle,        // The nodes exchange no traffic, so the path is not probed. See PeerPath::relay_id.
  kConnecting,  // The peer has not responded yet, and the first attempt has not timed out.
  kDirect,
  kRelayed,
  kUnreachable,
};

struct PeerPath {
  std::string node_id;
  PathState state = PathState::kIdle;
  std::string relay_id;         // Set in kRelayed, and in kIdle if traffic would start on a relay.
  std::string endpoint;         // The peer's outer address and port, if the path is direct.
  std::optional<Duration> rtt;  // The round-trip time of the last probe on this path.
  // Why the path is not direct, such as "no response from 203.0.113.7:7946/udp".
  std::string reason;
  // The encrypted networks that both nodes are attached to but that must not use this path's relay.
  std::vector<uint32_t> blocked_vnis;
  bool operator==(const PeerPath&) const = default;
};

}  // namespace panal::wireguard
