// Deletes conntrack entries that a change of NAT rules has made stale. Blocking, in the calling thread's
// namespace.
#pragma once
#include <cstdint>
#include <set>
#include <string>

#include "base/result.h"
#include "io/loop.h"

namespace panal::nft {

// Deletes the UDP and unreplied entries whose destination, after any DNAT, is one of the addresses.
Result<> purge_conntrack(const std::set<std::string>& addresses);
// Deletes the UDP entries for these destination ports. Otherwise a client that sent a datagram before a port
// was published would keep bypassing its NAT rule.
Result<> purge_udp_ports(const std::set<uint16_t>& ports);

// Waits 300 ms, and then calls purge_conntrack() in the namespace. A packet that was in flight while the
// rules changed may have created an entry that pins its connection to a removed endpoint.
Task<void> purge_conntrack_later(Loop& loop, std::string ns_path, std::set<std::string> addresses);

}  // namespace panal::nft
