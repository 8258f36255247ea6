// Chooses the IPv6 subnet of an overlay network: the one that the user requested, or a random unique local
// one (RFC 4193).
#pragma once
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

// Moves the IPv6 pools from `network.network.pools` to `network.pools6`, validates them and fills in their
// defaults.
Result<> choose_ipv6_pool(const Store& store, ClusterNetwork& network, Entropy& entropy);
// Returns the network's IPv4 and IPv6 pools.
std::vector<IpamPool> all_pools(const ClusterNetwork& network);

}  // namespace panal
