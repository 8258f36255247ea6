#include "network/ipv4.h"

#include <algorithm>

#include "base/port_range.h"
#include "base/text.h"

namespace panal {

std::optional<Ip4> parse_ip4(std::string_view text) {
  const auto parts = split(text, '.');
  if (parts.size() != 4) return std::nullopt;
  Ip4 ip = 0;
  for (const auto& part : parts) {
    const auto n = parse_int(part);
    // The range alone would admit "0001" and "-0".
    if (!n || *n < 0 || *n > 255 || part.size() > 3 || part[0] == '-') return std::nullopt;
    ip = ip << 8 | static_cast<Ip4>(*n);
  }
  return ip;
}

std::string format_ip4(Ip4 ip) {
  return std::to_string(ip >> 24) + "." + std::to_string(ip >> 16 & 255) + "." +
         std::to_string(ip >> 8 & 255) + "." + std::to_string(ip & 255);
}

std::optional<Cidr> parse_cidr(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto ip = parse_ip4(text.substr(0, slash));
  const auto prefix = parse_int(text.substr(slash + 1));
  if (!ip || !prefix || *prefix < 0 || *prefix > 32) return std::nullopt;
  return Cidr{*ip, static_cast<int>(*prefix)};
}

std::string format_cidr(const Cidr& cidr) {
  return format_ip4(cidr.first()) + "/" + std::to_string(cidr.prefix);
}

std::string mac_for_ip(Ip4 ip) {
  char text[18];
  std::snprintf(text, sizeof text, "02:42:%02x:%02x:%02x:%02x", ip >> 24, ip >> 16 & 255, ip >> 8 & 255,
                ip & 255);
  return text;
}

std::optional<std::string> normalize_mac(std::string_view text) {
  if (text.size() != 17 || (text[2] != ':' && text[2] != '-')) return std::nullopt;
  std::string out = lower(text);
  for (size_t i = 0; i < out.size(); ++i) {
    const bool is_hex_digit = (out[i] >= '0' && out[i] <= '9') || (out[i] >= 'a' && out[i] <= 'f');
    // Every third character is a separator, and all separators must equal the first.
    if (i % 3 == 2 ? text[i] != text[2] : !is_hex_digit) return std::nullopt;
    if (i % 3 == 2) out[i] = ':';
  }
  return out;
}

std::optional<std::pair<uint16_t, uint16_t>> parse_port_range(std::string_view text) {
  const auto range = PortRange::parse(text);
  // Port 0 is valid only on its own, and cannot start a range.
  if (!range || (range->first == 0 && range->last != 0)) return std::nullopt;
  return std::pair{static_cast<uint16_t>(range->first), static_cast<uint16_t>(range->last)};
}

std::optional<Cidr> find_free_subnet(const std::vector<Cidr>& pools, int prefix,
                                     const std::vector<Cidr>& used) {
  std::vector<Cidr> sorted = used;
  std::ranges::sort(sorted, {}, &Cidr::first);
  const uint64_t step = 1ull << (32 - prefix);
  for (const auto& pool : pools) {
    // The candidate is the `step` addresses from `base`. It moves past each used subnet that overlaps it, and
    // is free once the next used subnet starts after its end.
    uint64_t base = pool.first();
    for (const auto& subnet : sorted) {
      if (subnet.first() > base + step - 1) break;
      if (subnet.last() >= base)
        base += ((subnet.last() - base) / step + 1) * step;  // Skip past this subnet.
    }
    if (base + step - 1 <= pool.last()) return Cidr{static_cast<Ip4>(base), prefix};
  }
  return std::nullopt;
}

}  // namespace panal
