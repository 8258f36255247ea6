#include "engine/networks/host_interfaces.h"

#include <algorithm>

#include "network/ignored_options.h"
#include "network/pool.h"

namespace panal {

// Chooses the parent interface of a new macvlan or ipvlan network. Fails if another network uses that parent
// in a way that excludes sharing.
Result<> HostInterfaces::choose_parent(Network& network) const {
  TRY(const ParentOptions options,
      parse_parent_options(network.driver, effective_network_options(network.driver, network.options)));
  // Without a parent, the network gets a dummy interface, as in Docker.
  network.bridge = options.parent.empty() ? "dm-" + network.id.substr(0, 12) : options.parent;
  network.interface_preexists = kernel_.interface_exists(network.bridge);
  for (const auto& [id, other] : registry_.all()) {
    if (!uses_parent_interface(other.driver) || other.bridge != network.bridge) continue;
    // If the engine created the parent, the last network that uses it deletes it.
    if (!other.interface_preexists) network.interface_preexists = false;
    if (other.driver != network.driver) continue;  // The kernel decides between the two drivers.
    if (network.driver == "ipvlan")
      return fail(Code::kForbidden,
                  "network dm-" + id.substr(0, 12) + " is already using parent interface " + network.bridge);
    if (options.mode == "passthru")
      return fail(Code::kForbidden, "cannot use mode passthru, macvlan network " + id +
                                        " is already using parent interface " + network.bridge);
    if (parent_options_of(other).mode == "passthru")
      return fail(Code::kForbidden, "macvlan network " + id + " is already using parent interface " +
                                        network.bridge + " in mode passthru");
  }
  return {};
}

Result<> HostInterfaces::choose(Network& network) const {
  if (uses_parent_interface(network.driver)) return choose_parent(network);
  TRY(const BridgeOptions options,
      parse_bridge_options(effective_network_options(network.driver, network.options)));
  for (const bool ipv6 : {false, true})
    if (options.mode(ipv6) == GatewayMode::kIsolated && !network.internal)
      return fail(Code::kInvalid, "gateway mode 'isolated' can only be used for an internal network");
  network.bridge = options.name.empty() ? "br-" + network.id.substr(0, 12) : options.name;
  for (const auto& [id, other] : registry_.all())
    if (other.driver == "bridge" && other.bridge == network.bridge)
      return fail(Code::kForbidden, "bridge " + network.bridge + " is used by network " + other.name);
  network.interface_preexists = kernel_.interface_exists(network.bridge);
  if (!network.interface_preexists) return {};
  TRY(const auto assigned, kernel_.bridge_addresses(network.bridge));
  if (network.enable_ipv4) adopt_bridge_addresses(network.pools, assigned, /*ipv6=*/false);
  if (network.enable_ipv6) adopt_bridge_addresses(network.pools, assigned, /*ipv6=*/true);
  return {};
}

static std::string gateway_cidr(const IpamPool& pool) {
  return pool.gateway + "/" + std::to_string(parse_subnet(pool.subnet)->prefix);
}

Task<Result<>> HostInterfaces::ensure_bridge(const Network& network) {
  const BridgeOptions options = bridge_options_of(network);
  BridgePlan plan;
  plan.name = network.bridge;
  plan.mtu = options.mtu;
  plan.internal = network.internal;
  plan.masquerade4 = options.masquerade && !options.is_routed(/*ipv6=*/false);
  plan.masquerade6 = options.masquerade && !options.is_routed(/*ipv6=*/true);
  plan.unprotected4 = options.mode4 == GatewayMode::kUnprotected;
  plan.unprotected6 = options.mode6 == GatewayMode::kUnprotected;
  plan.routed4 = options.is_routed(/*ipv6=*/false);
  plan.routed6 = options.is_routed(/*ipv6=*/true);
  plan.trusts_all_interfaces = defaults_.allow_direct_routing;
  plan.trusted_interfaces = options.trusted_interfaces;
  plan.is_external = network.interface_preexists;
  plan.snat4 = options.snat4;
  plan.snat6 = options.snat6;

  std::vector<std::string> assigned;
  if (network.interface_preexists) {
    CO_TRY(assigned, kernel_.bridge_addresses(network.bridge));
  }
  // An existing bridge that has an address in the subnet gets no second one, because the gateway may be an
  // external router.
  const auto has_address_in = [&assigned](const IpamPool& pool) {
    const IpSubnet subnet = *parse_subnet(pool.subnet);
    return std::ranges::any_of(assigned, [&](const std::string& text) {
      const auto address = parse_subnet(text);
      return address && subnet.contains(address->base);
    });
  };
  for (const bool ipv6 : {false, true}) {
    const IpamPool* pool = pool_of(network, ipv6);
    const bool has_no_gateway =
        options.mode(ipv6) == GatewayMode::kIsolated || (options.inhibit_ipv4 && !ipv6);
    if (pool && !has_no_gateway && !has_address_in(*pool)) plan.gateways.push_back(gateway_cidr(*pool));
  }
  co_return co_await kernel_.ensure_bridge(plan);
}

Task<Result<>> HostInterfaces::ensure(const Network& network) {
  if (network.driver == "bridge") co_return co_await ensure_bridge(network);
  if (!uses_parent_interface(network.driver) || kernel_.interface_exists(network.bridge))
    co_return Result<>{};
  if (parent_options_of(network).parent.empty()) co_return co_await kernel_.ensure_dummy(network.bridge);
  // A missing parent can be created only if its name denotes a VLAN, such as "eth0.10".
  CO_TRY(const VlanName vlan, parse_vlan_name(network.bridge));
  co_return co_await kernel_.ensure_vlan(network.bridge, vlan.parent, vlan.id);
}

Task<Result<>> HostInterfaces::remove(const Network& network) {
  // A bridge that existed before is only released: it stays, together with its addresses.
  if (network.driver == "bridge" && network.interface_preexists)
    co_return co_await kernel_.release_bridge(network.bridge);
  if (network.driver == "bridge") co_return co_await kernel_.remove_bridge(network.bridge);
  const auto uses_same_parent = [&](const auto& other) {
    return uses_parent_interface(other.second.driver) && other.second.bridge == network.bridge;
  };
  if (!uses_parent_interface(network.driver) || network.interface_preexists ||
      std::ranges::any_of(registry_.all(), uses_same_parent))
    co_return Result<>{};
  co_return co_await kernel_.detach(/*ns_path=*/"", network.bridge);
}

}  // namespace panal
