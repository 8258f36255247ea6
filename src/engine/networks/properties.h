// Properties that follow from the records of networks and endpoints alone. This code does no I/O.
#pragma once
#include <string>

#include "model/container.h"
#include "model/network.h"
#include "network/announcement_options.h"
#include "network/bridge_options.h"
#include "network/endpoint_options.h"
#include "network/parent_options.h"

namespace panal {

// The bridge through which containers on overlay networks reach external hosts.
constexpr const char* kEgressBridge = "docker_gwbridge";
// Whether the engine, and not the user, connected the container to `network` to give it a default route.
inline bool is_egress_endpoint(const Container& container, const std::string& network) {
  return network == kEgressBridge &&
         (container.managed_by_swarm || container.host.network_mode != kEgressBridge);
}

inline bool is_predefined_name(const std::string& name) {
  return name == "bridge" || name == "host" || name == "none";
}
// Returns whether the swarm has removed the network. See Networks::retire_cluster_network().
inline bool is_retired(const Network& network) { return network.name == network.id; }
// Returns the network's first pool of the IP version, or null.
const IpamPool* pool_of(const Network& network, bool ipv6);
// These cannot fail, because the options were validated when the network was created.
BridgeOptions bridge_options_of(const Network& network);
ParentOptions parent_options_of(const Network& network);
AnnouncementOptions announcement_options_of(const Network& network);
EndpointOptions endpoint_options_of(const Endpoint& endpoint);
// Returns whether the network's containers can reach only each other.
bool is_isolated(const Network& network);
// Returns the gateway for a default route through this network. "0.0.0.0" or "::" means a route without a
// gateway, and an empty string means no default route.
std::string default_gateway_of(const Network& network, const Endpoint& endpoint, bool ipv6);
// Returns the interface name that the endpoint's driver options set, or an empty string.
std::string chosen_interface_name(const Network& network, const Endpoint& endpoint);
// Interfaces with a chosen name are numbered from here, which leaves eth0, eth1 and so on to the others.
inline constexpr int kFirstChosenNameIndex = 1000;
// Returns the name of a container's interface on the network.
std::string interface_name(const Network& network, const Endpoint& endpoint, int index);
// Returns the start of each host_interface_name() of a container. It has kHostInterfacePrefixLength
// characters.
std::string host_interface_prefix(const std::string& container_id);
inline constexpr size_t kHostInterfacePrefixLength = 11;
// Returns the name of the host's end of a container's veth pair.
std::string host_interface_name(const Container& container, int index);

}  // namespace panal
