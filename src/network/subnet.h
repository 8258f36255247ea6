// IPv4 and IPv6 addresses and subnets as integers, and the search for free ones. The swarm's allocator uses
// the IPv4-only types in network/ipv4.h. This code does no I/O.
#pragma once
#include <compare>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace panal {

struct IpAddress {
  bool ipv6 = false;
  unsigned __int128 value = 0;  // In host byte order.
  auto operator<=>(const IpAddress&) const = default;
};

struct IpSubnet {
  IpAddress base;
  int prefix = 32;
  int bits() const { return base.ipv6 ? 128 : 32; }
  IpAddress first() const;
  IpAddress last() const;
  bool contains(const IpAddress& ip) const { return ip.ipv6 == base.ipv6 && first() <= ip && ip <= last(); }
  bool contains(const IpSubnet& other) const { return contains(other.first()) && contains(other.last()); }
  bool overlaps(const IpSubnet& other) const { return contains(other.first()) || other.contains(first()); }
};

// Distinguishes the IP version of a valid address or CIDR without parsing it.
inline bool is_ipv6_address(std::string_view text) { return text.contains(':'); }
std::optional<IpAddress> parse_ip(std::string_view text);
std::string format_ip(const IpAddress& ip);
// Returns false if the text is not an address.
bool is_loopback_ip(std::string_view text);
// Parses "10.0.0.5/24" or "fd00::1/64". The host bits are kept in `base`.
std::optional<IpSubnet> parse_subnet(std::string_view text);
// Returns the canonical form, without host bits.
std::string format_subnet(const IpSubnet& subnet);

// An address pool that is divided into subnets of `prefix` bits.
struct SubnetPool {
  IpSubnet base;
  int prefix = 0;
  int block_prefix = 0;  // If set, a block of this size is left alone if another network uses a part of it.
};
// Returns Docker's default address pools for local networks, with smaller subnets in the last one.
std::vector<SubnetPool> default_subnet_pools();
// Returns the blocks of the pools that contain the `foreign` subnets. Their neighbors may be in use, too.
std::vector<IpSubnet> find_blocks_around(const std::vector<SubnetPool>& pools,
                                         const std::vector<IpSubnet>& foreign);
// Returns the first subnet of the IP version in `pools` that overlaps no subnet in `used`.
std::optional<IpSubnet> find_free_subnet(const std::vector<SubnetPool>& pools, bool ipv6,
                                         const std::vector<IpSubnet>& used);

// Returns the next address in `range` after `after`, wrapping around. Without `after`, the search starts at
// the lowest address. It skips the addresses in `used`, and the first and last address of a `subnet` that has
// more than two.
std::optional<IpAddress> find_free_ip(const IpSubnet& subnet, const IpSubnet& range,
                                      const std::set<IpAddress>& used, std::optional<IpAddress> after);

}  // namespace panal
