// The desired state of bridges, interfaces, overlay networks and the routing mesh, as KernelNetwork takes it.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/time.h"
#include "model/swarm_ports.h"

namespace panal {

struct BridgePlan {
  std::string name;
  std::vector<std::string> gateways;  // IPv4 or IPv6, in CIDR form.
  int mtu = 1500;
  bool internal = false, masquerade4 = true, masquerade6 = true;
  bool unprotected4 = false, unprotected6 = false;  // Any host with a route can reach all ports.
  bool is_external = false;                         // The bridge may already exist and belong to the user.
  std::string snat4 = {}, snat6 = {};               // Source of outgoing traffic; empty to masquerade.
  bool routed4 = false, routed6 = false;            // Any host with a route can send ICMP to the containers.
  // The interfaces whose clients may reach published ports at the container's own address.
  bool trusts_all_interfaces = false;
  std::vector<std::string> trusted_interfaces = {};
};

// The parent interface of a macvlan or ipvlan endpoint, which replaces the bridge.
struct ParentPlan {
  std::string kind;  // macvlan or ipvlan; empty for a bridge endpoint.
  std::string name, mode, flag;
};

struct AttachPlan {
  std::string ns_path;  // The container's network namespace.
  std::string bridge;   // Empty if `parent` is set.
  ParentPlan parent;
  std::string bridge_ns;       // The bridge's namespace; empty for the host's.
  std::string host_interface;  // The bridge port, or the temporary name of a subinterface.
  std::string name;            // The interface in the container.
  std::string mac;
  std::vector<std::string> addresses;  // CIDR. Without an IPv6 address, IPv6 is disabled.
  std::vector<std::string> gateways;   // For the default routes.
  std::vector<std::string> on_link;    // Other subnets on the same link, in CIDR form.
  // Packets from this IPv4 address leave through this gateway. Both fields are set if the container is on the
  // ingress network, because its replies could otherwise enter the routing mesh.
  std::string reply_address, reply_gateway;
  std::vector<std::pair<std::string, std::string>> sysctls;  // IFNAME is replaced by `name`.
  int mtu = 1500;                                            // 0 to use the parent's MTU.
  // The network disables inter-container communication (enable_icc=false).
  bool isolated = false;
  bool publishes_ports = false;  // The container may connect to itself through a host port.
  // How many times the interface announces its addresses to its neighbors.
  int announcement_count = 0;
  Duration announcement_interval{};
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

// The IPsec configuration of one encrypted overlay network on this node.
struct OverlayEncryption {
  uint16_t port = 0;  // The network's own VXLAN port.
  struct Peer {
    std::string address;
    uint32_t index = 0;  // The node's number in the mesh.
    bool operator==(const Peer&) const = default;
  };
  Peer self;
  std::vector<Peer> peers;
  std::vector<std::string> keys;  // The previous, current and next key.
  uint32_t key_number = 0;        // Of the current key, which is used for sending.
  bool operator==(const OverlayEncryption&) const = default;
};

// Maps each virtual IP to its endpoint addresses, for one container.
struct VipTable {
  std::vector<std::pair<std::string, std::vector<std::string>>> services;
  bool operator==(const VipTable&) const = default;
};

struct MeshPort {
  uint16_t published = 0;
  std::string protocol;
  struct Target {
    std::string address;  // The task's mesh address.
    uint16_t port = 0;
    auto operator<=>(const Target&) const = default;
  };
  std::vector<Target> targets;
  bool ipv6 = false;            // Whether all targets accept IPv6.
  bool skips_loopback = false;  // A host process serves the port on 127.0.0.0/8.
  bool is_loopback = false;     // Only the host itself may connect, to 127.0.0.1.
  auto operator<=>(const MeshPort&) const = default;
};

// A task's interface to the routing mesh.
struct MeshAttachPlan {
  std::string ns_path;  // The task's network namespace.
  std::string sandbox_interface, task_interface;
  std::string task_ip;  // Its IPv4 address on the ingress network, without a prefix length.
  struct Ports {
    std::string protocol;  // "udp" or "sctp"
    uint16_t first = 0, last = 0;
  };
  std::vector<Ports> datagram_ports;  // The task's ports that the mesh publishes, apart from those of TCP.
};

struct MeshNode {
  uint32_t index = 0;  // The node's number in the mesh, from 1 to 65535.
  std::string mesh_address, node_address;
  int mtu = 0;  // The largest packet in the mesh that reaches the node; 0 if the path does not limit it.
  auto operator<=>(const MeshNode&) const = default;
};

struct MeshTask {
  std::string address;  // The task's mesh address.
  uint32_t node_index = 0;
  bool local = false;
  auto operator<=>(const MeshTask&) const = default;
};

struct MeshTable {
  std::string subnet;  // Of the ingress network, such as "10.0.0.0/24".
  MeshNode self;
  std::vector<MeshNode> nodes;  // Excluding this node.
  std::vector<MeshTask> tasks;  // All live tasks, including draining ones.
  std::vector<MeshPort> ports;
  std::vector<std::string> vips;  // The services' virtual IPs on the ingress network.
  // The subnets of this node's other overlay networks and of its egress bridge. The mesh masquerades UDP
  // packets that it forwards from the IPv4 ones to a task.
  std::vector<std::string> overlay_subnets;
  uint16_t port = kDataPort;  // The VXLAN port.
  int mtu = 1450;             // Of the mesh's interfaces. It leaves 50 of 1500 bytes for VXLAN.
  bool operator==(const MeshTable&) const = default;
};

// The hosts that may send VXLAN packets to this node.
struct VxlanPeers {
  uint16_t port = 0;  // 0 if this node is not in a swarm.
  std::vector<std::string> addresses;
  // False if the list comes from the tables saved on disk. It may then be outdated, so no address is removed.
  bool is_current = true;
  bool operator==(const VxlanPeers&) const = default;
};

}  // namespace panal
