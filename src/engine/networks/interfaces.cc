// The host's end of a network: a bridge, of its own or lent, or the interface that its members share.
#include <algorithm>

#include "engine/networks/networks.h"
#include "network/pool.h"

namespace panal {

ParentOptions parent_options_of(const Network& n) {
  return read_parent_options(n.driver, n.options).value_or(ParentOptions{});
}

bool leads_nowhere(const Network& n) {
  return n.internal || (shares_parent(n.driver) && parent_options_of(n).parent.empty());
}

// ---- when the network is made

Result<> Networks::choose_parent(Network& n) const {
  TRY(const ParentOptions options, read_parent_options(n.driver, n.options));
  n.bridge = options.parent.empty() ? "dm-" + n.id.substr(0, 12) : options.parent;
  n.borrowed = kernel_.interface_exists(n.bridge);
  for (const auto& [id, other] : networks_) {
    if (!shares_parent(other.driver) || other.bridge != n.bridge) continue;
    if (!other.borrowed) n.borrowed = false;  // whoever goes last takes it along
    if (other.driver != n.driver) continue;   // who has it first is the kernel's matter
    if (n.driver == "ipvlan")
      return fail(Code::kForbidden,
                  "network dm-" + id.substr(0, 12) + " is already using parent interface " + n.bridge);
    if (options.mode == "passthru")
      return fail(Code::kForbidden, "cannot use mode passthru, macvlan network " + id +
                                        " is already using parent interface " + n.bridge);
    if (parent_options_of(other).mode == "passthru")
      return fail(Code::kForbidden, "macvlan network " + id + " is already using parent interface " +
                                        n.bridge + " in mode passthru");
  }
  return {};
}

Result<> Networks::choose_interface(Network& n) const {
  if (shares_parent(n.driver)) return choose_parent(n);
  TRY(const BridgeOptions options, read_bridge_options(n.options));
  for (const bool six : {false, true})
    if (options.mode(six) == GatewayMode::kIsolated && !n.internal)
      return fail(Code::kInvalid, "gateway mode 'isolated' can only be used for an internal network");
  n.bridge = options.name.empty() ? "br-" + n.id.substr(0, 12) : options.name;
  for (const auto& [id, other] : networks_)
    if (other.driver == "bridge" && other.bridge == n.bridge)
      return fail(Code::kForbidden, "bridge " + n.bridge + " is used by network " + other.name);
  n.borrowed = kernel_.interface_exists(n.bridge);
  if (!n.borrowed) return {};
  TRY(const auto held, kernel_.bridge_addresses(n.bridge));
  if (n.enable_ipv4) follow_bridge(n.pools, held, false);
  if (n.enable_ipv6) follow_bridge(n.pools, held, true);
  return {};
}

// ---- in the kernel

static std::string gateway_cidr(const IpamPool& pool) {
  return pool.gateway + "/" + std::to_string(parse_subnet(pool.subnet)->prefix);
}

Task<Result<>> Networks::ensure_bridge(const Network& n) {
  const BridgeOptions o = options_of(n);
  BridgePlan plan;
  plan.name = n.bridge;
  plan.mtu = o.mtu;
  plan.internal = n.internal;
  plan.masquerade4 = o.masquerade && !o.routed(false);
  plan.masquerade6 = o.masquerade && !o.routed(true);
  plan.unprotected4 = o.mode4 == GatewayMode::kUnprotected;
  plan.unprotected6 = o.mode6 == GatewayMode::kUnprotected;
  plan.borrowed = n.borrowed;
  plan.snat4 = o.snat4;
  plan.snat6 = o.snat6;
  std::vector<std::string> held;
  if (n.borrowed) {
    CO_TRY(held, kernel_.bridge_addresses(n.bridge));
  }
  // A lent bridge that has an address in the subnet has no other: the gateway may be a router on its wire.
  const auto is_in = [&held](const IpamPool& pool) {
    const IpSubnet subnet = *parse_subnet(pool.subnet);
    return std::ranges::any_of(held, [&](const std::string& text) {
      const auto address = parse_subnet(text);
      return address && subnet.contains(address->base);
    });
  };
  for (const bool six : {false, true}) {
    const IpamPool* pool = pool_of(n, six);
    const bool has_none = o.mode(six) == GatewayMode::kIsolated || (o.inhibit_ipv4 && !six);
    if (pool && !has_none && !is_in(*pool)) plan.gateways.push_back(gateway_cidr(*pool));
  }
  co_return co_await kernel_.ensure_bridge(plan);
}

Task<Result<>> Networks::ensure_kernel(const Network& n) {
  if (n.driver == "bridge") co_return co_await ensure_bridge(n);
  if (!shares_parent(n.driver) || kernel_.interface_exists(n.bridge)) co_return Result<>{};
  if (parent_options_of(n).parent.empty()) co_return co_await kernel_.ensure_dummy(n.bridge);
  CO_TRY(const VlanName vlan, parse_vlan_name(n.bridge));
  co_return co_await kernel_.ensure_vlan(n.bridge, vlan.on, vlan.id);
}

Task<Result<>> Networks::leave_kernel(const Network& n) {
  if (n.driver == "bridge" && n.borrowed) co_return co_await kernel_.leave_bridge(n.bridge);
  if (n.driver == "bridge") co_return co_await kernel_.remove_bridge(n.bridge);
  const auto has_it = [&](const auto& other) {
    return shares_parent(other.second.driver) && other.second.bridge == n.bridge;
  };
  if (!shares_parent(n.driver) || n.borrowed || std::ranges::any_of(networks_, has_it)) co_return Result<>{};
  co_return co_await kernel_.remove_interface(n.bridge);
}

}  // namespace panal
