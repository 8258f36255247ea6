#include "network/overlay_mtu.h"

#include <algorithm>

#include "network/subnet.h"
#include "network/tunnel_address.h"

namespace panal {

static constexpr int kMinIpv6Mtu = 1280;
static constexpr int kIpv6ExtraHeaderBytes = 20;  // Compared to IPv4.
static constexpr int kDefaultMtu = 1500;

// Returns how many bytes the overlay adds to a container's packet. The WireGuard transport already encrypts,
// so encrypted networks use no ESP there.
static int encapsulation_bytes(const OverlayOptions& options, const VxlanSource& source) {
  const bool uses_esp = options.encrypted && !is_tunnel_address(source.address);
  return kVxlanOverhead + (is_ipv6_address(source.address) ? kIpv6ExtraHeaderBytes : 0) +
         (uses_esp ? kEspOverhead : 0);
}

OverlayMtu overlay_mtu(const OverlayOptions& options, OverlayFamilies families, const VxlanSource& source,
                       int path_mtu) {
  const int overhead = encapsulation_bytes(options, source);
  // Jumbo frames need the MTU option, because containers on other nodes may not accept them.
  const int wanted = options.has_mtu ? options.mtu : std::min(source.device_mtu, kDefaultMtu) - overhead;
  // An interface loses IPv6 if its MTU is below the minimum, so only the IPv4 routes may go lower.
  const int link = families == OverlayFamilies::kDualStack ? std::max(wanted, kMinIpv6Mtu) : wanted;
  // Routes are also limited by the narrowest path. They need an MTU of their own only if it is below the
  // link's.
  const int route = std::min(wanted, std::min(path_mtu, source.device_mtu) - overhead);
  return {.link = link, .route = route < link ? route : 0};
}

OverlayMtu mesh_mtu(int option, const VxlanSource& source, int path_mtu) {
  OverlayOptions options;
  if (option != 0) options = {.mtu = option, .has_mtu = true};
  return overlay_mtu(options, OverlayFamilies::kDualStack, source, path_mtu);
}

int ipv6_route_mtu(int mtu) { return mtu == 0 ? 0 : std::max(mtu, kMinIpv6Mtu); }

}  // namespace panal
