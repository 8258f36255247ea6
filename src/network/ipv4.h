// IPv4 addresses and subnets as integers, plus parsers for MAC addresses and port ranges. This code does no
// I/O.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace panal {

using Ip4 = uint32_t;  // In host byte order.

struct Cidr {
  Ip4 base = 0;
  int prefix = 32;
  Ip4 mask() const { return prefix == 0 ? 0 : ~0u << (32 - prefix); }
  Ip4 first() const { return base & mask(); }
  Ip4 last() const { return first() | ~mask(); }
  bool contains(Ip4 ip) const { return (ip & mask()) == first(); }
  bool overlaps(const Cidr& other) const { return contains(other.first()) || other.contains(first()); }
};

std::optional<Ip4> parse_ip4(std::string_view text);
std::string format_ip4(Ip4 ip);
// Parses "10.0.0.5/24". The host bits are kept in `base`.
std::optional<Cidr> parse_cidr(std::string_view text);
// Returns the canonical form, without host bits.
std::string format_cidr(const Cidr& cidr);
// Returns "02:42:" followed by the four bytes of the address, which is how Docker derives MAC addresses.
std::string mac_for_ip(Ip4 ip);
// Converts "02-42-AC-11-00-02" to "02:42:ac:11:00:02". Returns nullopt if the text is not an Ethernet
// address.
std::optional<std::string> normalize_mac(std::string_view text);

// Parses "80" or "8000-8002" into the first and last port. "0" means any port.
std::optional<std::pair<uint16_t, uint16_t>> parse_port_range(std::string_view text);

// Returns the first subnet of `prefix` bits in `pools` that overlaps no subnet in `used`.
std::optional<Cidr> find_free_subnet(const std::vector<Cidr>& pools, int prefix,
                                     const std::vector<Cidr>& used);

}  // namespace panal
