// The IPv6 subnet of an overlay network: the user's, or a local one of random digits (RFC 4193). Pure.
#pragma once
#include "io/entropy.h"
#include "store/store.h"

namespace panal {

/// Takes what is of IPv6 out of what the user named, and completes it.
Result<> choose_ipv6_pool(const Store& store, ClusterNetwork& network, Entropy& entropy);
/// Of both families.
std::vector<IpamPool> all_pools(const ClusterNetwork& network);

}  // namespace panal
