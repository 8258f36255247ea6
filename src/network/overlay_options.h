// Parses and validates the driver options of an overlay network. This code does no I/O.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

constexpr int kVxlanOverhead = 50;  // The IPv4, UDP, VXLAN and inner Ethernet headers.
constexpr int kEspOverhead = 38;    // The header, padding and trailer of ESP.

struct OverlayOptions {
  int mtu = 1450;        // Of container interfaces: the underlay's MTU minus the encapsulation.
  bool has_mtu = false;  // The user has chosen the MTU.
  bool encrypted = false;
};

// Rejects invalid values, and unsupported options that start with "com.docker.network.". Any other unknown
// option is ignored.
Result<OverlayOptions> parse_overlay_options(const std::map<std::string, std::string>& options);

}  // namespace panal
