#include "engine/networks/properties.h"

#include "network/ignored_options.h"
#include "network/subnet.h"

namespace panal {

const IpamPool* pool_of(const Network& network, bool ipv6) {
  for (const auto& pool : network.pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->base.ipv6 == ipv6) return &pool;
  return nullptr;
}

BridgeOptions bridge_options_of(const Network& network) {
  if (network.driver != "bridge") return {};
  return parse_bridge_options(effective_network_options(network.driver, network.options))
      .value_or(BridgeOptions{});
}

ParentOptions parent_options_of(const Network& network) {
  return parse_parent_options(network.driver, effective_network_options(network.driver, network.options))
      .value_or(ParentOptions{});
}

AnnouncementOptions announcement_options_of(const Network& network) {
  // On an overlay network, the MAC address follows from the IP address, so no neighbor's entry can be stale.
  // ipvlan's L3 modes have no broadcasts.
  if (network.driver == "overlay" || (network.driver == "ipvlan" && parent_options_of(network).is_routed()))
    return {.count = 0};
  return parse_announcement_options(network.options).value_or(AnnouncementOptions{});
}

EndpointOptions endpoint_options_of(const Endpoint& endpoint) {
  return parse_endpoint_options(effective_endpoint_options(endpoint.driver_opts)).value_or(EndpointOptions{});
}

bool is_isolated(const Network& network) {
  // A macvlan or ipvlan network without a parent uses a dummy interface, which leads nowhere.
  return network.internal ||
         (uses_parent_interface(network.driver) && parent_options_of(network).parent.empty());
}

std::string default_gateway_of(const Network& network, const Endpoint& endpoint, bool ipv6) {
  const std::string& gateway = ipv6 ? endpoint.gateway6 : endpoint.gateway;
  const std::string& address = ipv6 ? endpoint.ip6_address : endpoint.ip_address;
  // Only a macvlan or ipvlan endpoint with an address can have a default route without a gateway.
  if (!gateway.empty() || address.empty() || !uses_parent_interface(network.driver)) return gateway;
  // In ipvlan's L3 modes, the default route names only the interface.
  if (is_isolated(network) || !parent_options_of(network).is_routed()) return "";
  return ipv6 ? "::" : "0.0.0.0";
}

std::string chosen_interface_name(const Network& network, const Endpoint& endpoint) {
  return network.ingress ? "" : endpoint_options_of(endpoint).interface;
}

std::string interface_name(const Network& network, const Endpoint& endpoint, int index) {
  if (auto chosen = chosen_interface_name(network, endpoint); !chosen.empty()) return chosen;
  return bridge_options_of(network).interface_prefix + std::to_string(index);
}

// An interface name has at most 15 characters.
std::string host_interface_prefix(const std::string& container_id) {
  return "veth" + container_id.substr(0, 7);
}

std::string host_interface_name(const Container& container, int index) {
  return host_interface_prefix(container.id) + std::to_string(index);
}

}  // namespace panal
