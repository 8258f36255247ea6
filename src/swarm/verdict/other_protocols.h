// Decides whether published UDP or SCTP ports explain why no published TCP port listens. It does no I/O.
#pragma once
#include <algorithm>
#include <cstdint>
#include <set>

#include "model/node_facts.h"

namespace panal {

// A DNS or syslog server is often published with one number for both protocols, and a game server with a TCP
// console that is turned off. But if a TCP port has a number of its own while the process listens on one that
// no route uses, that number is probably wrong. `number` selects the port inside the container.
template <class Ports, class Member>
bool may_serve_only_other_protocols(const Ports& published, Member number, const std::set<uint16_t>& routed,
                                    const PortFacts& listeners) {
  std::set<uint16_t> tcp, other;
  for (const auto& port : published)
    (port.protocol == "tcp" ? tcp : other).insert(static_cast<uint16_t>(port.*number));
  const auto is_routed = [&routed](uint16_t port) { return routed.contains(port); };
  return !other.empty() &&
         (std::ranges::includes(other, tcp) || std::ranges::all_of(listeners.reachable, is_routed));
}

}  // namespace panal
