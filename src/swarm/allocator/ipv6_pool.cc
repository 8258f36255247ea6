#include "swarm/allocator/ipv6_pool.h"

#include <algorithm>

#include "network/pool.h"

namespace panal {

std::vector<IpamPool> all_pools(const ClusterNetwork& network) {
  std::vector<IpamPool> out = network.network.pools;
  out.insert(out.end(), network.pools6.begin(), network.pools6.end());
  return out;
}

// Returns a /64 unique local subnet: the byte 0xfd, followed by 56 random bits.
static std::string random_ula_subnet(Entropy& entropy) {
  constexpr int kRandomBytes = 7, kHostBits = 64;
  IpSubnet out{{true, 0xfd}, 64};
  for (const char c : entropy.bytes(kRandomBytes))
    out.base.value = out.base.value << 8 | static_cast<uint8_t>(c);
  out.base.value <<= kHostBits;
  return format_subnet(out);
}

Result<> choose_ipv6_pool(const Store& store, ClusterNetwork& network, Entropy& entropy) {
  network.pools6.clear();
  std::ranges::copy_if(network.network.pools, std::back_inserter(network.pools6), is_ipv6);
  std::erase_if(network.network.pools, is_ipv6);
  if (!network.network.enable_ipv6 && !network.pools6.empty())
    return fail(Code::kInvalid,
                "invalid network config:\nsubnet " + network.pools6[0].subnet +
                    " is an IPv6 subnet, but IPv6 is not enabled for this network: add --ipv6");
  if (!network.network.enable_ipv6) return {};
  if (network.network.ingress)
    return fail(Code::kUnsupported, "the ingress network handles IPv6 automatically: omit --ipv6");
  if (network.pools6.size() > 1)
    return fail(Code::kUnsupported, "an overlay network with more than one IPv6 subnet is not supported yet");
  if (network.pools6.empty()) network.pools6.emplace_back();
  IpamPool& pool = network.pools6[0];
  const auto prefix = requested_prefix(pool);
  if (prefix.value_or(64) != 64)
    return fail(Code::kUnsupported,
                "an overlay network chooses only IPv6 subnets of /64: use --subnet ::/64");
  if (prefix || pool.subnet.empty()) pool.subnet = random_ula_subnet(entropy);
  if (!pool.ip_range.empty())
    return fail(Code::kUnsupported,
                "an IPv6 --ip-range is not supported on overlay networks: IPv6 addresses are derived from "
                "the IPv4 addresses");
  TRYV(validate_pool(pool));
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  pool.subnet = format_subnet(subnet);
  for (const auto& [id, other] : store.networks)
    for (const auto& other_pool : other.pools6)
      if (const auto taken = parse_subnet(other_pool.subnet); taken && taken->overlaps(subnet))
        return fail(Code::kForbidden,
                    "invalid pool request: Pool overlaps with other one on this address space");
  if (pool.gateway.empty()) {
    TRY(const IpAddress gateway, default_gateway(pool));
    pool.gateway = format_ip(gateway);
  }
  return {};
}

}  // namespace panal
