#include "network/paired_ipv6.h"

#include "network/subnet.h"

namespace panal {

static std::optional<IpSubnet> six_of(const std::vector<IpamPool>& pools) {
  for (const auto& pool : pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->base.six) return subnet;
  return std::nullopt;
}

// The whole address where there is room for it, so that people recognise it; else its place in the subnet.
static std::optional<IpAddress> pair(const IpSubnet& six, const IpSubnet& subnet, const IpAddress& four) {
  const bool whole = six.prefix <= 96;
  IpAddress out = six.first();
  out.value += whole ? four.value : four.value - subnet.first().value;
  return six.contains(out) ? std::optional(out) : std::nullopt;
}

std::string paired_address(const std::vector<IpamPool>& pools, const std::string& four) {
  const auto six = six_of(pools);
  const auto address = parse_ip(four);
  if (!six || !address || address->six) return {};
  for (const auto& pool : pools)
    if (const auto subnet = parse_subnet(pool.subnet); subnet && subnet->contains(*address))
      if (const auto found = pair(*six, *subnet, *address)) return ip_text(*found);
  return {};
}

Result<> check_paired(const std::vector<IpamPool>& pools) {
  const auto six = six_of(pools);
  if (!six) return {};
  size_t others = 0;
  for (const auto& pool : pools) {
    const auto subnet = parse_subnet(pool.subnet);
    if (!subnet || subnet->base.six) continue;
    ++others;
    const bool fits = pair(*six, *subnet, subnet->last()).has_value() && (six->prefix <= 96 || others == 1);
    if (!fits)
      return fail(Code::kInvalid, "the IPv6 subnet " + subnet_text(*six) +
                                      " is too small for an overlay network: it must have at least as many "
                                      "addresses as the IPv4 subnet (a /96 is always large enough)");
  }
  return {};
}

}  // namespace panal
