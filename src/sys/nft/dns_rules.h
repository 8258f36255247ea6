// Presents a container's resolver at 127.0.0.11:53 while it listens on another port, so that port 53 stays
// free for the container's own processes. Blocking, in the calling thread's namespace.
#pragma once
#include <cstdint>

#include "base/result.h"

namespace panal::nft {

constexpr const char* kDnsTable = "panal-dns";

// Loads the rules, replacing those of an earlier daemon. They rewrite ports statelessly, so they do not
// enable conntrack in the container's namespace.
Result<> redirect_dns(uint16_t udp_port, uint16_t tcp_port);

// The target of the iptables rules on 127.0.0.11. It is fixed, so that rewritten rules still work after a
// daemon restart, and it lies above the default range of ephemeral ports.
constexpr uint16_t kIptablesDnsPort = 61053;

// Adds DNAT rules in the form in which iptables-save shows Docker's, unless the table "ip nat" exists. Some
// programs read and rewrite those rules: kind moves the resolver to the gateway's address that way.
//
// The rules belong to the container once they are installed, and the daemon never repairs them. Queries to
// 127.0.0.11:53 do not depend on them, because those of redirect_dns() act first.
Result<> add_dns_iptables_rules();

}  // namespace panal::nft
