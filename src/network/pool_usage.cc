#include "network/pool_usage.h"

#include <algorithm>

namespace panal {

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
