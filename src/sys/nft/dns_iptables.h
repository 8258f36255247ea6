// DNAT rules for a container's resolver, in the form in which iptables-save shows Docker's. Some programs
// read and rewrite those rules: kind moves the resolver from 127.0.0.11 to the gateway's address that way.
//
// The rules belong to the container once they are installed, and the daemon never repairs them. Queries to
// 127.0.0.11:53 do not depend on them, because redirect_dns() acts first.
#pragma once
#include <cstdint>

#include "base/result.h"

namespace panal::nft {

// The rules' target on 127.0.0.11. It is fixed, so that rewritten rules still work after a daemon restart,
// and it lies above the default range of ephemeral ports.
constexpr uint16_t kIptablesDnsPort = 61053;

// In the calling thread's namespace. Does nothing if the table "ip nat" already exists there.
Result<> add_dns_iptables_rules();

}  // namespace panal::nft
