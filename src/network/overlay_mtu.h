// Derives the MTUs of overlay networks and of the routing mesh from the network beneath them. This code does
// no I/O.
//
// An interface's MTU follows the node's device, but not the paths to other nodes: an interface also drops
// what it receives above its MTU, and other nodes may have wider paths. Routes limit what is sent instead.
#pragma once
#include <string>

#include "network/overlay_options.h"

namespace panal {

// How this node sends its VXLAN packets.
struct VxlanSource {
  std::string address;
  int device_mtu = 1500;
};

struct OverlayMtu {
  int link = 0;   // Of a container's interface.
  int route = 0;  // Of its routes; 0 if the link is the limit.
  bool operator==(const OverlayMtu&) const = default;
};

enum class OverlayFamilies { kIpv4, kDualStack };

// `path_mtu` is that of the narrowest path to the network's other nodes.
OverlayMtu overlay_mtu(const OverlayOptions& options, OverlayFamilies families, const VxlanSource& source,
                       int path_mtu);
// `option` is the ingress network's OverlayOptions::mtu, which excludes the VXLAN overhead, or 0 if the user
// has set no MTU.
OverlayMtu mesh_mtu(int option, const VxlanSource& source, int path_mtu);

// Raises a route's MTU to the 1280 bytes that IPv6 needs (RFC 8200). On a narrower path, the outer packet is
// fragmented. The value 0, which means no limit, stays 0.
int ipv6_route_mtu(int mtu);

}  // namespace panal
