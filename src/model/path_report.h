// What one node has measured about its data paths to other nodes. Agents send it to the leader with their
// heartbeats, and it is never stored. The JSON keys are part of the protocol between nodes.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace panal {

// A report has at most this many paths. Those that have failed come first.
constexpr size_t kMaxReportedPaths = 64;

struct NodePath {
  std::string node_id;  // The other node.
  // Where the packets go: the node's data address, or its outer address and port on a direct WireGuard path.
  std::string address;
  std::string relay_id;  // The manager that relays the packets; empty for a direct path.
  // Whether the node responds to probes. Neither is set while the result is still open.
  bool is_up = false, is_down = false;
  // On a failed path: the node's own probes arrive, so packets are lost only on the way to it.
  bool is_heard = false;
  int64_t rtt_us = 0;  // 0 if unknown.
  int mtu = 0;         // The largest IP packet that reaches the node, before VXLAN; 0 if unknown.
  std::string detail;  // Why a WireGuard path is not direct, or another limit of the path.
  bool operator==(const NodePath&) const = default;
};

struct PathReport {
  uint16_t port = 0;        // The UDP port on which nodes receive each other's packets.
  std::string vpn_device;   // The user's VPN device, if the node's data address is on one.
  std::string nat_address;  // The address from which the leader sees the node, if it is behind NAT.
  std::vector<NodePath> paths;
  bool operator==(const PathReport&) const = default;
};

template <class A>
void fields(A& a, NodePath& path) {
  a("Node", path.node_id);
  a.opt("Address", path.address);
  a.opt("Relay", path.relay_id);
  a.opt("Up", path.is_up);
  a.opt("Down", path.is_down);
  a.opt("Heard", path.is_heard);
  a.opt("RTT", path.rtt_us);
  a.opt("MTU", path.mtu);
  a.opt("Detail", path.detail);
}
template <class A>
void fields(A& a, PathReport& report) {
  a("Port", report.port);
  a.opt("VPNDevice", report.vpn_device);
  a.opt("NATAddress", report.nat_address);
  a.opt("Paths", report.paths);
}

}  // namespace panal
