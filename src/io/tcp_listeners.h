// The TCP ports that have a listening socket in one network namespace, over IPv4 or IPv6. The embedded DNS
// server is left out.
#pragma once
#include <cstdint>
#include <set>

namespace panal {

struct TcpListeners {
  std::set<uint16_t> reachable = {};  // on an address other than a loopback address
  std::set<uint16_t> loopback = {};   // A port can be in both sets.
};

}  // namespace panal
