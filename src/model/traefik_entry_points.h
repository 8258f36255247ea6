// Decides where the ingress serves each of Traefik's entry points, for the proxy and for the dry run. This
// code does no I/O.
//
// Unless an entry point is on port 80 or 443 of all addresses, it needs its addresses on the host in
// TraefikFacts::listeners. Releases before 0.16.0 neither store nor read those, so an upgrade opens nothing.
//
// "0.0.0.0:80" and "[::]:80" stand for both IP versions, as in Traefik. One version is written "ipv4:80" or
// "ipv6:80", which those releases do not serve. The same holds for port 443.
#pragma once
#include <cstdint>
#include <set>

#include "model/traefik_facts.h"

namespace panal {

struct EntryPointAddress {
  uint16_t port = 0;
  std::set<std::string> ips = {};  // empty: all of the host's
  bool is_published = true;        // Otherwise, only clients on Traefik's networks reach it.
  bool is_further() const { return port != 80 && port != 443; }
  bool operator==(const EntryPointAddress&) const = default;
};

// Fails with the reason why the ingress does not serve the entry point.
Result<EntryPointAddress> entry_point_address(const TraefikOptions& options, const std::string& name);
// By name.
std::map<std::string, EntryPointAddress> served_entry_points(const TraefikOptions& options);

}  // namespace panal
