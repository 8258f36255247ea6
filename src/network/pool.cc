#include "network/pool.h"

#include <algorithm>

namespace panal {

bool is_ipv6(const IpamPool& pool) {
  return (pool.subnet.empty() ? pool.gateway : pool.subnet).contains(':');
}

// Returns the network address, the broadcast address and the auxiliary addresses.
static std::set<IpAddress> addresses_unfit_for_gateway(const IpamPool& pool, const IpSubnet& subnet) {
  std::set<IpAddress> out;
  // IPv6 subnets and IPv4 subnets of /31 or /32 have no broadcast address.
  if (!subnet.base.ipv6 && subnet.prefix < 31) out = {subnet.first(), subnet.last()};
  for (const auto& [name, address] : pool.auxiliary)
    if (const auto ip = parse_ip(address)) out.insert(*ip);
  return out;
}

std::optional<int> requested_prefix(const IpamPool& pool) {
  const auto subnet = parse_subnet(pool.subnet);
  if (!subnet || subnet->base.value != 0 || subnet->prefix == 0) return std::nullopt;
  return subnet->prefix;
}

Result<> validate_pool(const IpamPool& pool) {
  const auto subnet = parse_subnet(pool.subnet);
  if (!subnet)
    return fail(Code::kInvalid,
                "invalid network config:\ninvalid subnet " + pool.subnet + ": invalid CIDR block notation");
  if (subnet->base != subnet->first())
    return fail(Code::kInvalid, "invalid network config:\ninvalid subnet " + pool.subnet + ": it should be " +
                                    format_subnet(*subnet));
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
  if (addresses_unfit_for_gateway(pool, *subnet).contains(*gateway))
    return fail(Code::kForbidden,
                "failed to allocate gateway (" + pool.gateway + "): Address already in use");
  return {};
}

void adopt_bridge_addresses(std::vector<IpamPool>& pools, const std::vector<std::string>& addresses,
                            bool ipv6) {
  const auto requested =
      std::ranges::find_if(pools, [ipv6](const IpamPool& p) { return is_ipv6(p) == ipv6; });
  // The bridge's first address of this IP version supplies the subnet and the gateway that the user has
  // omitted. If the user has given a subnet, only an address inside it qualifies.
  for (const auto& text : addresses) {
    const auto assigned = parse_subnet(text);
    if (!assigned || assigned->base.ipv6 != ipv6) continue;
    const auto subnet = requested == pools.end() ? std::nullopt : parse_subnet(requested->subnet);
    if (subnet && !subnet->contains(assigned->base)) continue;
    if (requested == pools.end()) {
      pools.push_back({format_subnet(*assigned), format_ip(assigned->base), "", {}});
      return;
    }
    if (requested->subnet.empty()) requested->subnet = format_subnet(*assigned);
    if (requested->gateway.empty()) requested->gateway = format_ip(assigned->base);
    return;
  }
}

Result<IpAddress> default_gateway(const IpamPool& pool) {
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  const auto first = find_free_ip(subnet, subnet, addresses_unfit_for_gateway(pool, subnet), /*after=*/{});
  if (!first)
    return fail(Code::kInvalid, "subnet " + pool.subnet + " is too small: it has no address for the gateway");
  return *first;
}

std::set<IpAddress> reserved_addresses(const IpamPool& pool) {
  std::set<IpAddress> reserved;
  const auto reserve = [&](const std::string& text) {
    if (const auto ip = parse_ip(text.substr(0, text.find('/')))) reserved.insert(*ip);
  };
  // A /31 or /32 subnet has no network and broadcast addresses.
  if (const auto subnet = parse_subnet(pool.subnet); subnet && !subnet->base.ipv6 && subnet->prefix < 31)
    reserved.insert({subnet->first(), subnet->last()});
  reserve(pool.gateway);
  for (const auto& [name, address] : pool.auxiliary) reserve(address);
  return reserved;
}

PoolUsage pool_usage(const IpamPool& pool, const std::set<IpAddress>& assigned) {
  const auto subnet = parse_subnet(pool.subnet);
  if (!subnet) return {};
  std::set<IpAddress> used = reserved_addresses(pool);
  if (subnet->base.ipv6) used.insert(subnet->first());  // the subnet-router anycast address
  std::ranges::copy_if(assigned, std::inserter(used, used.end()),
                       [&](const IpAddress& ip) { return subnet->contains(ip); });

  const IpSubnet range = parse_subnet(pool.ip_range).value_or(*subnet);
  const auto used_in_range = static_cast<uint64_t>(
      std::ranges::count_if(used, [&](const IpAddress& ip) { return range.contains(ip); }));
  // The size of ::/0 does not fit in 128 bits, but anything above 64 bits saturates anyway.
  const auto size = static_cast<unsigned __int128>(1) << std::min(range.bits() - range.prefix, 65);
  return {used.size(), static_cast<uint64_t>(std::min<unsigned __int128>(size - used_in_range, UINT64_MAX))};
}

}  // namespace panal
