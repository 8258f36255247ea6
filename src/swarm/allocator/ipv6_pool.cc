#include "swarm/allocator/ipv6_pool.h"

#include <algorithm>

#include "network/pool.h"

namespace panal {

std::vector<IpamPool> pools_of(const ClusterNetwork& n) {
  std::vector<IpamPool> out = n.network.pools;
  out.insert(out.end(), n.pools6.begin(), n.pools6.end());
  return out;
}

static std::string local_subnet(Entropy& entropy) {
  constexpr int kDigits = 7, kHostBits = 64;
  IpSubnet out{{true, 0xfd}, 64};
  for (const char c : entropy.bytes(kDigits)) out.base.value = out.base.value << 8 | static_cast<uint8_t>(c);
  out.base.value <<= kHostBits;
  return subnet_text(out);
}

Result<> choose_ipv6_pool(const Store& store, ClusterNetwork& n, Entropy& entropy) {
  n.pools6.clear();
  std::ranges::copy_if(n.network.pools, std::back_inserter(n.pools6), is_six);
  std::erase_if(n.network.pools, is_six);
  if (!n.network.enable_ipv6 && !n.pools6.empty())
    return fail(Code::kInvalid,
                "invalid network config:\nsubnet " + n.pools6[0].subnet +
                    " is an IPv6 subnet, but IPv6 is not enabled for this network: add --ipv6");
  if (!n.network.enable_ipv6) return {};
  if (n.network.ingress)
    return fail(Code::kUnsupported, "the ingress network handles IPv6 automatically: omit --ipv6");
  if (n.pools6.size() > 1)
    return fail(Code::kUnsupported, "an overlay network with more than one IPv6 subnet is not supported yet");
  if (n.pools6.empty()) n.pools6.emplace_back();
  IpamPool& pool = n.pools6[0];
  if (pool.subnet.empty()) pool.subnet = local_subnet(entropy);
  if (!pool.ip_range.empty())
    return fail(Code::kUnsupported,
                "an IPv6 --ip-range is not supported on overlay networks: IPv6 addresses are derived from "
                "the IPv4 addresses");
  TRYV(check_pool(pool));
  const IpSubnet subnet = *parse_subnet(pool.subnet);
  pool.subnet = subnet_text(subnet);
  for (const auto& [id, other] : store.networks)
    for (const auto& theirs : other.pools6)
      if (const auto taken = parse_subnet(theirs.subnet); taken && taken->overlaps(subnet))
        return fail(Code::kForbidden,
                    "invalid pool request: Pool overlaps with other one on this address space");
  if (pool.gateway.empty()) {
    TRY(const IpAddress gateway, free_gateway(pool));
    pool.gateway = ip_text(gateway);
  }
  return {};
}

}  // namespace panal
