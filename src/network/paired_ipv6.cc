#include "network/paired_ipv6.h"

#include "network/subnet.h"

namespace panal {

static std::optional<IpSubnet> ipv6_subnet_of(const std::vector<IpamPool>& pools) {
  for (const auto& pool : pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->base.ipv6) return subnet;
  return std::nullopt;
}

static constexpr int kMaxEmbeddingPrefix = 96;  // Leaves 32 bits for an IPv4 address.

// Maps the address `ipv4`, which lies in `subnet`, into the subnet `ipv6`. It embeds the whole IPv4 address
// if that fits, so that users recognize it, and otherwise its offset in `subnet`. Returns nullopt if the
// result lies outside `ipv6`.
static std::optional<IpAddress> derive_ipv6(const IpSubnet& ipv6, const IpSubnet& subnet,
                                            const IpAddress& ipv4) {
  const bool embeds_address = ipv6.prefix <= kMaxEmbeddingPrefix;
  IpAddress out = ipv6.first();
  out.value += embeds_address ? ipv4.value : ipv4.value - subnet.first().value;
  return ipv6.contains(out) ? std::optional(out) : std::nullopt;
}

std::string paired_ipv6_address(const std::vector<IpamPool>& pools, const std::string& ipv4) {
  const auto ipv6 = ipv6_subnet_of(pools);
  const auto address = parse_ip(ipv4);
  if (!ipv6 || !address || address->ipv6) return {};
  for (const auto& pool : pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->contains(*address))
      if (const auto found = derive_ipv6(*ipv6, *subnet, *address)) return format_ip(*found);
  return {};
}

Result<> validate_paired_ipv6(const std::vector<IpamPool>& pools) {
  const auto ipv6 = ipv6_subnet_of(pools);
  if (!ipv6) return {};
  size_t ipv4_subnet_count = 0;
  for (const auto& pool : pools) {
    const auto subnet = parse_subnet(pool.subnet);
    if (!subnet || subnet->base.ipv6) continue;
    ++ipv4_subnet_count;
    // Offsets in different IPv4 subnets would collide, so several subnets need whole embedded addresses.
    const bool fits = derive_ipv6(*ipv6, *subnet, subnet->last()).has_value() &&
                      (ipv6->prefix <= kMaxEmbeddingPrefix || ipv4_subnet_count == 1);
    if (!fits)
      return fail(Code::kInvalid, "the IPv6 subnet " + format_subnet(*ipv6) +
                                      " is too small for an overlay network: it must have at least as many "
                                      "addresses as the IPv4 subnet (a /96 is always large enough)");
  }
  return {};
}

}  // namespace panal
