#include "engine/networks/subnet_allocator.h"

#include <algorithm>

#include "network/pool.h"

namespace panal {

std::vector<IpSubnet> SubnetAllocator::subnets_in_use() const {
  std::vector<IpSubnet> out;
  for (const auto& [id, network] : registry_.all()) {
    if (network.config_only) continue;  // Its subnets count once a network uses it.
    for (const auto& pool : network.pools)
      if (const auto subnet = parse_subnet(pool.subnet)) out.push_back(*subnet);
  }
  return out;
}

std::vector<IpSubnet> SubnetAllocator::host_routes() const {
  std::vector<IpSubnet> out;
  if (auto routes = kernel_.host_routes())
    for (const auto& route : *routes)
      if (const auto subnet = parse_subnet(route)) out.push_back(*subnet);
  return out;
}

std::vector<IpSubnet> SubnetAllocator::without_own_bridges(std::vector<IpSubnet> subnets) const {
  std::set<std::string> own;
  for (const auto& [id, network] : registry_.all())
    if (network.driver == "bridge" && !network.interface_preexists)
      for (const auto& pool : network.pools) own.insert(pool.subnet);
  std::erase_if(subnets, [&own](const IpSubnet& subnet) { return own.contains(format_subnet(subnet)); });
  return subnets;
}

bool SubnetAllocator::overlaps_host_route(const IpSubnet& subnet) const {
  return std::ranges::any_of(host_routes(), [&](const IpSubnet& route) { return route.overlaps(subnet); });
}

std::vector<std::string> SubnetAllocator::external_routes() const {
  std::set<std::string> own;
  for (const auto& subnet : subnets_in_use()) own.insert(format_subnet(subnet));
  std::set<std::string> out;
  for (const auto& route : host_routes())
    if (!route.base.ipv6 && !own.contains(format_subnet(route))) out.insert(format_subnet(route));
  return {out.begin(), out.end()};
}

Result<IpamPool> SubnetAllocator::choose_subnet(IpamPool pool, bool ipv6, bool needs_gateway) const {
  auto used = subnets_in_use();
  const auto prefix = requested_prefix(pool);
  if (pool.subnet.empty() || prefix) {
    std::vector<SubnetPool> pools = pools_;
    for (SubnetPool& source : pools) source.prefix = prefix.value_or(source.prefix);
    const auto routes = host_routes();  // Routes change, so they are read each time.
    used.insert(used.end(), routes.begin(), routes.end());
    if (!prefix) {
      const auto blocks = find_blocks_around(pools, without_own_bridges(used));
      used.insert(used.end(), blocks.begin(), blocks.end());
    }
    auto found = find_free_subnet(pools, ipv6, used);
    // If the pools have no free IPv6 subnet, a random unique local prefix (RFC 4193) is used.
    for (int attempt = 0; ipv6 && !found && prefix.value_or(64) >= 48 && attempt < 16; ++attempt) {
      // The prefix consists of 0xfd, a random 40-bit global ID and the subnet ID 0.
      IpSubnet random{{true, 0xfd}, prefix.value_or(64)};
      for (const char c : entropy_.bytes(5))
        random.base.value = random.base.value << 8 | static_cast<uint8_t>(c);
      random.base.value <<= 80;
      if (std::ranges::none_of(used, [&](const IpSubnet& other) { return other.overlaps(random); }))
        found = random;
    }
    if (!found)
      return fail(Code::kInvalid,
                  "all predefined address pools have been fully subnetted: remove unused networks, or allow "
                  "more with the daemon setting default-address-pools");
    pool.subnet = format_subnet(*found);
  }
  TRYV(validate_pool(pool));
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  if (std::ranges::any_of(used, [&](const IpSubnet& other) { return other.overlaps(subnet); }))
    return fail(Code::kForbidden, "invalid pool request: Pool overlaps with other one on this address space");
  if (pool.gateway.empty() && needs_gateway) {
    TRY(const IpAddress gateway, default_gateway(pool));
    pool.gateway = format_ip(gateway);
  }
  return pool;
}

Result<> SubnetAllocator::choose_subnets(Network& network) const {
  // In both arrays, index 0 is IPv4 and index 1 is IPv6.
  std::vector<IpamPool> requested[2];
  for (const auto& pool : network.pools) requested[is_ipv6(pool)].push_back(pool);
  const bool enabled[2] = {network.enable_ipv4, network.enable_ipv6};
  if (!enabled[0] && !enabled[1]) return fail(Code::kInvalid, "IPv4 or IPv6 must be enabled");
  // As in Docker, the subnets of a disabled IP version are neither checked nor allocated.
  for (const IpamPool& pool : network.pools)
    if (!enabled[is_ipv6(pool)] && !pool.subnet.empty()) network.unused_pools.push_back(pool);
  const bool uses_parent = uses_parent_interface(network.driver);
  // An isolated network has no gateway, and neither does an ipvlan network in an L3 mode.
  const auto needs_gateway = [&](bool ipv6) {
    if (!uses_parent) return bridge_options_of(network).mode(ipv6) != GatewayMode::kIsolated;
    return !is_isolated(network) && !parent_options_of(network).is_routed();
  };

  network.pools.clear();
  // Explicit subnets are listed first.
  const bool ipv6_first = requested[0].empty() && !requested[1].empty();
  for (const bool ipv6 : {ipv6_first, !ipv6_first}) {
    if (!enabled[ipv6]) continue;
    if (requested[ipv6].size() > 1 && !uses_parent)
      return fail(Code::kForbidden, "bridge driver doesn't support multiple subnets");
    // An empty pool makes choose_subnet() allocate a subnet.
    if (requested[ipv6].empty()) requested[ipv6].emplace_back();
    for (const auto& requested_pool : requested[ipv6]) {
      TRY(IpamPool pool, choose_subnet(requested_pool, ipv6, needs_gateway(ipv6)));
      const IpSubnet subnet = *parse_subnet(pool.subnet);
      // choose_subnet() has checked only the existing networks, not the other subnets of this one.
      for (const auto& earlier : network.pools)
        if (parse_subnet(earlier.subnet)->overlaps(subnet))
          return fail(Code::kForbidden,
                      "invalid pool request: Pool overlaps with other one on this address space");
      network.pools.push_back(std::move(pool));
    }
  }
  return {};
}

}  // namespace panal
