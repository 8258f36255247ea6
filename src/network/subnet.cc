#include "network/subnet.h"

#include <arpa/inet.h>

#include <array>

#include "base/text.h"

namespace panal {

using Bits = unsigned __int128;

static Bits host_mask(const IpSubnet& s) {
  const int host = s.bits() - s.prefix;
  return host >= 128 ? ~Bits{0} : (Bits{1} << host) - 1;
}
IpAddress IpSubnet::first() const { return {base.ipv6, base.value & ~host_mask(*this)}; }
IpAddress IpSubnet::last() const { return {base.ipv6, base.value | host_mask(*this)}; }

std::optional<IpAddress> parse_ip(std::string_view text) {
  std::array<uint8_t, 16> bytes{};
  const std::string terminated(text);
  const bool ipv6 = text.find(':') != std::string_view::npos;
  if (::inet_pton(ipv6 ? AF_INET6 : AF_INET, terminated.c_str(), bytes.data()) != 1) return std::nullopt;
  IpAddress ip{ipv6, 0};
  for (size_t i = 0; i < (ipv6 ? 16u : 4u); ++i) ip.value = ip.value << 8 | bytes[i];
  return ip;
}

std::string format_ip(const IpAddress& ip) {
  std::array<uint8_t, 16> bytes{};
  const size_t size = ip.ipv6 ? 16 : 4;
  for (size_t i = 0; i < size; ++i) bytes[size - 1 - i] = static_cast<uint8_t>(ip.value >> (8 * i));
  std::array<char, INET6_ADDRSTRLEN> text{};
  return ::inet_ntop(ip.ipv6 ? AF_INET6 : AF_INET, bytes.data(), text.data(), text.size());
}

bool is_loopback_ip(std::string_view text) {
  const auto ip = parse_ip(text);
  return ip && (ip->ipv6 ? ip->value == 1 : ip->value >> 24 == 127);
}

std::optional<IpSubnet> parse_subnet(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto ip = parse_ip(text.substr(0, slash));
  const auto prefix = parse_int(text.substr(slash + 1));
  if (!ip || !prefix || *prefix < 0 || *prefix > (ip->ipv6 ? 128 : 32)) return std::nullopt;
  return IpSubnet{*ip, static_cast<int>(*prefix)};
}

std::string format_subnet(const IpSubnet& s) { return format_ip(s.first()) + "/" + std::to_string(s.prefix); }

std::vector<SubnetPool> default_subnet_pools() {
  std::vector<SubnetPool> pools;
  for (const char* base :
       {"172.17.0.0/16", "172.18.0.0/16", "172.19.0.0/16", "172.20.0.0/14", "172.24.0.0/14", "172.28.0.0/14"})
    pools.push_back({*parse_subnet(base), 16});
  // Docker makes one network of each /20, and so runs out after about 30.
  pools.push_back({*parse_subnet("192.168.0.0/16"), /*prefix=*/24, /*block_prefix=*/20});
  return pools;
}

std::vector<IpSubnet> find_blocks_around(const std::vector<SubnetPool>& pools,
                                         const std::vector<IpSubnet>& foreign) {
  std::vector<IpSubnet> blocks;
  for (const SubnetPool& pool : pools)
    for (const IpSubnet& subnet : foreign)
      if (pool.block_prefix != 0 && pool.base.contains(subnet))
        blocks.push_back({subnet.base, pool.block_prefix});
  return blocks;
}

std::optional<IpSubnet> find_free_subnet(const std::vector<SubnetPool>& pools, bool ipv6,
                                         const std::vector<IpSubnet>& used) {
  for (const auto& pool : pools) {
    // A pool is skipped if it has the other IP version, or if subnets of its prefix length cannot fit in it.
    if (pool.base.base.ipv6 != ipv6 || pool.prefix < pool.base.prefix || pool.prefix > pool.base.bits())
      continue;
    IpSubnet candidate{pool.base.first(), pool.prefix};
    while (pool.base.contains(candidate)) {
      const IpSubnet* blocker = nullptr;
      for (const auto& subnet : used)
        if (candidate.overlaps(subnet)) blocker = &subnet;
      if (!blocker) return candidate;
      // The next candidate is the first aligned subnet after both the blocker and the current candidate.
      const IpSubnet skipped{std::max(blocker->last(), candidate.last()),
                             pool.prefix};  // Each step passes one used subnet.
      const IpAddress next{ipv6, skipped.last().value + 1};
      if (next <= candidate.base) break;  // The address space wrapped around.
      candidate.base = next;
    }
  }
  return std::nullopt;
}

std::optional<IpAddress> find_free_ip(const IpSubnet& subnet, const IpSubnet& range,
                                      const std::set<IpAddress>& used, std::optional<IpAddress> after) {
  IpAddress low = range.first(), high = range.last();
  if (subnet.prefix < subnet.bits() - 1) {  // The ends are reserved, except in a /31 (RFC 3021).
    if (low == subnet.first()) ++low.value;
    if (high == subnet.last()) --high.value;
  }
  if (high < low) return std::nullopt;
  IpAddress next = low;
  if (after && low <= *after && *after < high) next.value = after->value + 1;
  // Unless the range is full, one of any used.size() + 1 consecutive addresses is free.
  for (size_t attempt = 0; attempt <= used.size(); ++attempt) {
    if (!used.contains(next)) return next;
    if (next == high)
      next = low;
    else
      ++next.value;
  }
  return std::nullopt;
}

}  // namespace panal
