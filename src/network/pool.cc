#include "network/pool.h"

#include <algorithm>

namespace panal {

bool is_six(const IpamPool& pool) { return (pool.subnet.empty() ? pool.gateway : pool.subnet).contains(':'); }

// What stands for the network itself and for all of it, and what is kept for others.
static std::set<IpAddress> reserved(const IpamPool& pool, const IpSubnet& subnet) {
  std::set<IpAddress> out;
  if (!subnet.base.six && subnet.prefix < 31) out = {subnet.first(), subnet.last()};
  for (const auto& [name, address] : pool.auxiliary)
    if (const auto ip = parse_ip(address)) out.insert(*ip);
  return out;
}

Result<> check_pool(const IpamPool& pool) {
  const auto subnet = parse_subnet(pool.subnet);
  if (!subnet)
    return fail(Code::kInvalid,
                "invalid network config:\ninvalid subnet " + pool.subnet + ": invalid CIDR block notation");
  if (subnet->base != subnet->first())
    return fail(Code::kInvalid, "invalid network config:\ninvalid subnet " + pool.subnet + ": it should be " +
                                    subnet_text(*subnet));
  if (!pool.ip_range.empty()) {
    const auto range = parse_subnet(pool.ip_range);
    if (!range || !subnet->contains(*range))
      return fail(Code::kInvalid, "invalid network config:\ninvalid ip-range " + pool.ip_range +
                                      ": it must be inside " + pool.subnet);
  }
  for (const auto& [name, address] : pool.auxiliary) {
    const auto ip = parse_ip(address);
    if (!ip || !subnet->contains(*ip))
      return fail(Code::kInvalid, "invalid network config:\ninvalid auxiliary address " + address +
                                      ": parent subnet is " + pool.subnet);
  }
  if (pool.gateway.empty()) return {};
  const auto gateway = parse_ip(pool.gateway);
  if (!gateway || !subnet->contains(*gateway))
    return fail(Code::kInvalid, "invalid network config:\nno matching subnet for gateway " + pool.gateway);
  if (reserved(pool, *subnet).contains(*gateway))
    return fail(Code::kForbidden,
                "failed to allocate gateway (" + pool.gateway + "): Address already in use");
  return {};
}

void follow_bridge(std::vector<IpamPool>& pools, const std::vector<std::string>& addresses, bool six) {
  const auto wished = std::ranges::find_if(pools, [six](const IpamPool& p) { return is_six(p) == six; });
  for (const auto& text : addresses) {
    const auto held = parse_subnet(text);
    if (!held || held->base.six != six) continue;
    const auto subnet = wished == pools.end() ? std::nullopt : parse_subnet(wished->subnet);
    if (subnet && !subnet->contains(held->base)) continue;
    if (wished == pools.end()) {
      pools.push_back({subnet_text(*held), ip_text(held->base), "", {}});
      return;
    }
    if (wished->subnet.empty()) wished->subnet = subnet_text(*held);
    if (wished->gateway.empty()) wished->gateway = ip_text(held->base);
    return;
  }
}

Result<IpAddress> free_gateway(const IpamPool& pool) {
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  const auto first = free_ip(subnet, subnet, reserved(pool, subnet), {});
  if (!first)
    return fail(Code::kInvalid, "subnet " + pool.subnet + " is too small: it has no address for the gateway");
  return *first;
}

}  // namespace panal
