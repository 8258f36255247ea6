// The datagram with which two nodes agree on their path, and its encoding. It travels inside the tunnel, so
// WireGuard authenticates its sender. docs/internals/wireguard.md has the format. This code does no I/O.
#pragma once
#include <string_view>

#include "network/subnet.h"
#include "network/wireguard/topology.h"

namespace panal::wireguard {

// The UDP port of these messages inside the tunnel.
constexpr uint16_t kMessagePort = 7947;
constexpr size_t kMaxOfferedRelays = 16;
constexpr size_t kMaxOfferedAddresses = 8;

// One node's view of a path. Both nodes derive the path from the two offers.
struct Offer {
  bool is_link_up = false;  // The direct link works and may carry traffic.
  bool is_wanted = false;   // The node has a reason to maintain the path.
  // The next two are empty while both nodes have the link.
  std::vector<NodeIndex> relays;     // The managers that the node reaches directly, best first.
  std::vector<IpAddress> addresses;  // The host's own addresses.
  bool operator==(const Offer&) const = default;
};

// Identifies a message. A node picks a random session for each peer whenever it starts without state.
struct MessageId {
  uint32_t session = 0;
  uint32_t sequence = 0;
  bool operator==(const MessageId&) const = default;
};

struct Endpoint {
  IpAddress address;
  uint16_t port = 0;
  std::string text() const;
  bool operator==(const Endpoint&) const = default;
};
// Parses "192.0.2.1:7946" or "[2001:db8::1]:7946". Without a port, it uses the tunnel's.
std::optional<Endpoint> parse_endpoint(std::string_view text);

struct PathMessage {
  NodeIndex from = kNoNode;
  NodeIndex to = kNoNode;
  MessageId id;
  MessageId ack;  // The last message that `from` has received from `to`.
  bool requests_ack = false;
  Offer offer;
  // A manager that forwards the message adds the outer address at which it sees `from`.
  std::optional<Endpoint> observed;
  bool operator==(const PathMessage&) const = default;
};

// Lists that exceed their limits are truncated.
std::string encode_message(const PathMessage& message);
// Returns nullopt for a malformed message. It ignores unknown flags and trailing bytes, which later releases
// may add.
std::optional<PathMessage> decode_message(std::string_view bytes);

}  // namespace panal::wireguard
