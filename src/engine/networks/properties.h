// What follows from the records of networks and endpoints alone. Pure.
#pragma once
#include <string>

#include "model/container.h"
#include "model/image.h"
#include "network/bridge_options.h"
#include "network/parent_options.h"

namespace panal {

/// The bridge over which containers on overlay networks reach the world outside.
constexpr const char* kEgressBridge = "docker_gwbridge";
/// Whether the engine, and not the user, connected the container to `network` to give it a default route.
inline bool is_egress_endpoint(const Container& container, const std::string& network) {
  return network == kEgressBridge &&
         (container.managed_by_swarm || container.host.network_mode != kEgressBridge);
}

/// Gone from the cluster, see retire_cluster_network().
inline bool is_retired(const Network& network) { return network.name == network.id; }
/// The network's first pool of that family; null when it has none.
const IpamPool* pool_of(const Network& network, bool ipv6);
/// They were checked when the network was made.
BridgeOptions bridge_options_of(const Network& network);
ParentOptions parent_options_of(const Network& network);
/// Its members reach each other and nobody else.
bool is_isolated(const Network& network);
/// The gateway of a default route over this network. "0.0.0.0" or "::": straight over the interface; empty:
/// none leads there.
std::string default_gateway_of(const Network& network, const Endpoint& endpoint, bool ipv6);
/// Name of a container's interface on the network.
std::string interface_name(const Network& network, const Endpoint& endpoint, int index);

}  // namespace panal
