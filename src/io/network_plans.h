// The desired state of bridges, interfaces, overlay networks and the routing mesh, as KernelNetwork takes it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "model/swarm_ports.h"

namespace panal {

struct BridgePlan {
  std::string name;
  std::vector<std::string> gateways;  // CIDR, of either family
  int mtu = 1500;
  bool internal = false, masquerade4 = true, masquerade6 = true;
  bool unprotected4 = false, unprotected6 = false;  // whoever has a route reaches every port
  bool is_external = false;                         // it may be there already, and be somebody else's
  std::string snat4 = {}, snat6 = {};               // source of outgoing traffic; empty: masquerade
};

/// An interface of the host that containers' own ones share with it, in place of a bridge.
struct ParentPlan {
  std::string kind;  // macvlan, ipvlan; empty: none
  std::string name, mode, flag;
};

struct AttachPlan {
  std::string ns_path;  // network namespace of the container
  std::string bridge;   // empty with a parent
  ParentPlan parent;
  std::string bridge_ns;  // namespace the bridge stands in; empty: the node's
  std::string host_name;  // interface at the bridge; with a parent: what it is called while it is made
  std::string name;       // interface in the container
  std::string mac;
  std::vector<std::string> addresses;  // CIDR; without one of IPv6 the interface has none
  std::vector<std::string> gateways;   // of the default routes it gets
  std::vector<std::string> on_link;    // further subnets on the same wire, CIDR
  // What comes in for this address is answered over this gateway, wherever the default route leads. IPv4.
  std::string reply_address, reply_gateway;
  std::vector<std::pair<std::string, std::string>> sysctls;  // IFNAME stands for the interface
  int mtu = 1500;                                            // 0: the parent's
  bool isolated = false;
  bool publishes_ports = false;  // the container may connect to itself through a port of the host
};

struct OverlayPlan {
  std::string sandbox;  // namespace path
  uint32_t vni = 0;
  std::string underlay_address;
  uint16_t port = kDataPort;
  int mtu = 1450;
};

struct OverlayPeer {
  std::string address, mac, node_address;
  auto operator<=>(const OverlayPeer&) const = default;
};

/// How the packets of an encrypted overlay network are kept from others on their way between nodes.
struct OverlayEncryption {
  uint16_t port = 0;  // this network's own
  struct Peer {
    std::string address;
    uint32_t index = 0;  // the node's number in the mesh
    bool operator==(const Peer&) const = default;
  };
  Peer self;
  std::vector<Peer> peers;
  std::vector<std::string> keys;  // three: the last one, the one to send with, the next one
  uint32_t key_number = 0;        // of the one to send with
  bool operator==(const OverlayEncryption&) const = default;
};

/// VIP -> endpoint addresses, for one container.
struct VipTable {
  std::vector<std::pair<std::string, std::vector<std::string>>> services;
  bool operator==(const VipTable&) const = default;
};

struct MeshPort {
  uint16_t published = 0;
  std::string protocol;
  struct Target {
    std::string address;  // mesh address of the task
    uint16_t port = 0;
    auto operator<=>(const Target&) const = default;
  };
  std::vector<Target> targets;
  bool ipv6 = false;            // all of them take it
  bool skips_loopback = false;  // a host process serves the port on 127.0.0.0/8
  auto operator<=>(const MeshPort&) const = default;
};

struct MeshNode {
  uint32_t index = 0;  // 1..65535, the node's number in the mesh
  std::string mesh_address, node_address;
  auto operator<=>(const MeshNode&) const = default;
};

struct MeshTask {
  std::string address;  // mesh address
  uint32_t node_index = 0;
  bool local = false;
  auto operator<=>(const MeshTask&) const = default;
};

struct MeshTable {
  std::string subnet;  // ingress network, "10.0.0.0/24"
  MeshNode self;
  std::vector<MeshNode> nodes;  // without self
  std::vector<MeshTask> tasks;  // live, draining ones included
  std::vector<MeshPort> ports;
  std::vector<std::string> vips;             // services' virtual IPs on the ingress network
  std::vector<std::string> overlay_subnets;  // of the other overlay networks on this node, IPv4
  uint16_t port = kDataPort;                 // of the packets between nodes
  bool operator==(const MeshTable&) const = default;
};

/// The hosts that may send VXLAN packets to this node.
struct VxlanPeers {
  uint16_t port = 0;  // 0: this node is not in a swarm
  std::vector<std::string> addresses;
  bool is_current = true;  // false: the list was stored and may be outdated, so no address is removed
  bool operator==(const VxlanPeers&) const = default;
};

}  // namespace panal
