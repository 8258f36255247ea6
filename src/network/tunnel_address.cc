#include "network/tunnel_address.h"

#include "network/address.h"

namespace panal {

static constexpr Ip4 kFirstAddress = 240U << 24 | 80U << 16;  // Of kTunnelSubnet.
static constexpr uint32_t kIndexMask = 0xffff;

std::string tunnel_address(uint32_t node_index) {
  return format_ip4(kFirstAddress | (node_index & kIndexMask));
}

std::optional<uint32_t> tunnel_index(std::string_view address) {
  const auto ip = parse_ip4(address);
  if (!ip || (*ip & ~kIndexMask) != kFirstAddress || *ip == kFirstAddress) return std::nullopt;
  return *ip & kIndexMask;
}

}  // namespace panal
