// The transport that carries the traffic between a swarm's nodes: plain VXLAN and TLS on the nodes' own
// addresses, or a WireGuard tunnel. The leader owns TransportSettings, and each node reports its
// NodeTransport.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace panal {

enum class TransportKind { kPlain, kWireGuard };
std::string_view name_of(TransportKind);
bool from_name(std::string_view, TransportKind&);

// A running swarm moves through the phases in this order, and from the last one back to the first. The leader
// starts the next phase when every ready node has completed the current one.
enum class TransportPhase {
  kPlain,
  kOpeningTunnel,   // Nodes generate keys and open the tunnel. A failure returns to kPlain.
  kCheckingTunnel,  // Nodes check their paths in the tunnel. A failure returns to kPlain.
  kEnteringTunnel,  // Nodes move their traffic into the tunnel.
  kWireGuard,
  kCheckingPlain,  // Nodes check their paths outside the tunnel. A failure returns to kEnteringTunnel.
  kLeavingTunnel,  // Nodes move their traffic out of the tunnel, which stays open for the slower ones.
};
std::string_view name_of(TransportPhase);
bool from_name(std::string_view, TransportPhase&);

struct TransportSettings {
  TransportPhase phase = TransportPhase::kPlain;
  uint64_t generation = 0;   // incremented by each change of the phase
  std::string relay = {};    // the ID of the manager that forwards between nodes without a direct path
  std::string failure = {};  // why the last switch was abandoned, if it was

  // Whether nodes keep a WireGuard device.
  bool has_tunnel() const { return phase != TransportPhase::kPlain; }
  // Whether overlay traffic and requests between nodes use tunnel addresses.
  bool uses_tunnel() const {
    return phase >= TransportPhase::kEnteringTunnel && phase <= TransportPhase::kCheckingPlain;
  }
  bool is_switching() const { return phase != TransportPhase::kPlain && phase != TransportPhase::kWireGuard; }
  // The transport that the swarm has, or is switching to.
  TransportKind target() const {
    return has_tunnel() && phase <= TransportPhase::kWireGuard ? TransportKind::kWireGuard
                                                               : TransportKind::kPlain;
  }
  bool operator==(const TransportSettings&) const = default;
};

struct NodeTransport {
  // WireGuard keys in base64. A node announces `next_public_key` before it starts to use that key, so that
  // its peers accept both.
  std::string public_key = {}, next_public_key = {};
  uint64_t generation = 0;  // of the last phase of a switch that the node has carried out
  std::string error = {};   // why the node cannot open the tunnel
  std::vector<std::string> unreachable_nodes = {};  // IDs of the nodes that failed its path check
  // IDs of the managers to which the node has no direct path. It starts to report them only when the relay is
  // among them.
  std::vector<std::string> indirect_managers = {};
  bool operator==(const NodeTransport&) const = default;
};

}  // namespace panal
