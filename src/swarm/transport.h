// Chooses the address at which a node is reached under the swarm's transport. A node's stored addresses are
// always its outer ones, which users see. With WireGuard, all traffic uses its tunnel address instead.
#pragma once
#include "swarm/assignments.h"

namespace panal {

constexpr const char* kManagersBehindNatRemedy =
    "If all managers are behind NAT, forward 7946/udp to one of them, or add a manager with a public address";

// Returns the IP address for requests to the node. Empty if it has none yet.
std::string rpc_host(const TransportSettings& transport, const Node& node);
// Returns that address with the port on which every node serves requests, such as "192.0.2.1:7946".
std::string peer_address(const TransportSettings& transport, const Node& node);
// Returns the address at which a manager serves requests inside the tunnel, whatever its outer port is.
std::string manager_tunnel_address(uint32_t node_index);

// Replaces the addresses of all nodes and endpoints with tunnel addresses, if the swarm uses the tunnel.
// A node without an index is dropped, so that nothing is sent to it outside the tunnel.
void use_tunnel_addresses(Assignments& assignments);

// Returns the status message of a node that has stopped sending heartbeats. It includes the remedy if the
// node may have moved to a network from which it cannot reach the managers.
std::string heartbeat_failure_message(const Store& store);

// Returns null if the assignments do not list the node.
const Node* find_mesh_node(const Assignments& assignments, const std::string& node_id);

}  // namespace panal
