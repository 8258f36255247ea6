// Which subnets a network has: the user's, or free ones that the host does not route to.
#include <algorithm>

#include "engine/networks/networks.h"
#include "network/pool.h"

namespace panal {

std::vector<IpSubnet> Networks::subnets_in_use() const {
  std::vector<IpSubnet> out;
  for (const auto& [id, n] : networks_) {
    if (n.config_only) continue;  // its subnets are those of the networks that use it
    for (const auto& pool : n.pools)
      if (auto c = parse_subnet(pool.subnet)) out.push_back(*c);
  }
  return out;
}

std::vector<IpSubnet> Networks::host_routes() const {
  std::vector<IpSubnet> out;
  if (auto routes = kernel_.host_routes())
    for (const auto& r : *routes)
      if (auto c = parse_subnet(r)) out.push_back(*c);
  return out;
}

std::vector<std::string> Networks::external_routes() const {
  std::set<std::string> own;
  for (const auto& subnet : subnets_in_use()) own.insert(subnet_text(subnet));
  std::set<std::string> out;
  for (const auto& route : host_routes())
    if (!route.base.six && !own.contains(subnet_text(route))) out.insert(subnet_text(route));
  return {out.begin(), out.end()};
}

Result<IpamPool> Networks::choose_subnet(IpamPool pool, bool six, bool needs_gateway) const {
  auto used = subnets_in_use();
  if (pool.subnet.empty()) {
    const auto routes = host_routes();  // as they are now: they come and go
    used.insert(used.end(), routes.begin(), routes.end());
    auto found = free_subnet(paths_.defaults.pools, six, used);
    for (int tries = 0; six && !found && tries < 16; ++tries) {  // a local prefix of random digits (RFC 4193)
      IpSubnet random{{true, 0xfd}, 64};
      for (const char c : entropy_.bytes(5))
        random.base.value = random.base.value << 8 | static_cast<uint8_t>(c);
      random.base.value <<= 80;
      if (std::ranges::none_of(used, [&](const IpSubnet& u) { return u.overlaps(random); })) found = random;
    }
    if (!found) return fail(Code::kInvalid, "all predefined address pools have been fully subnetted");
    pool.subnet = subnet_text(*found);
  }
  TRYV(check_pool(pool));
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  if (std::ranges::any_of(used, [&](const IpSubnet& u) { return u.overlaps(subnet); }))
    return fail(Code::kForbidden, "invalid pool request: Pool overlaps with other one on this address space");
  if (pool.gateway.empty() && needs_gateway) {
    TRY(const IpAddress gateway, free_gateway(pool));
    pool.gateway = ip_text(gateway);
  }
  return pool;
}

Result<> Networks::choose_subnets(Network& n) const {
  std::vector<IpamPool> wishes[2];
  for (const auto& pool : n.pools) wishes[is_six(pool)].push_back(pool);
  const bool enabled[2] = {n.enable_ipv4, n.enable_ipv6};
  if (!enabled[0] && !enabled[1]) return fail(Code::kInvalid, "IPv4 or IPv6 must be enabled");
  for (const bool six : {false, true})
    if (!enabled[six] && !wishes[six].empty())
      return fail(
          Code::kInvalid,
          "invalid network config:\nsubnet " + wishes[six][0].subnet + " is an IPv" + (six ? "6" : "4") +
              " subnet, but that IP version is not enabled for this network: add --ipv" + (six ? "6" : "4"));
  const bool on_parent = shares_parent(n.driver);
  const auto needs_gateway = [&](bool six) {
    if (!on_parent) return options_of(n).mode(six) != GatewayMode::kIsolated;
    return !leads_nowhere(n) && !parent_options_of(n).routed();
  };
  n.pools.clear();
  const bool six_first = wishes[0].empty() && !wishes[1].empty();  // given subnets are listed first
  for (const bool six : {six_first, !six_first}) {
    if (!enabled[six]) continue;
    if (wishes[six].size() > 1 && !on_parent)
      return fail(Code::kForbidden, "bridge driver doesn't support multiple subnets");
    if (wishes[six].empty()) wishes[six].emplace_back();
    for (const auto& wish : wishes[six]) {
      TRY(IpamPool pool, choose_subnet(wish, six, needs_gateway(six)));
      const IpSubnet subnet = *parse_subnet(pool.subnet);
      for (const auto& earlier : n.pools)
        if (parse_subnet(earlier.subnet)->overlaps(subnet))
          return fail(Code::kForbidden,
                      "invalid pool request: Pool overlaps with other one on this address space");
      n.pools.push_back(std::move(pool));
    }
  }
  return {};
}

}  // namespace panal
