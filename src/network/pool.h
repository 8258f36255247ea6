// Validates and completes the IPAM pools of a network, and counts their addresses. This code does no I/O.
#pragma once
#include "base/result.h"
#include "model/container.h"
#include "model/network.h"
#include "network/subnet.h"

namespace panal {

// As in Docker 29, a subnet such as 0.0.0.0/24 or ::/64 requests any free subnet with that prefix length.
std::optional<int> requested_prefix(const IpamPool& pool);
// Checks that the subnet is valid and contains the IP range, the gateway and the auxiliary addresses.
Result<> validate_pool(const IpamPool& pool);
// Returns the first address of the subnet that is not reserved.
Result<IpAddress> default_gateway(const IpamPool& pool);
// Decides by the subnet, or by the gateway if there is no subnet.
bool is_ipv6(const IpamPool& pool);
// Completes `pools` from the `addresses` (CIDR) of an existing bridge, for one IP version. If the user gave
// no subnet, the bridge's subnet is used. If the user gave no gateway, the bridge's address is used.
void adopt_bridge_addresses(std::vector<IpamPool>& pools, const std::vector<std::string>& addresses,
                            bool ipv6);

// Returns the addresses that no endpoint can get: the gateway, the auxiliary addresses, and the network and
// broadcast addresses of an IPv4 subnet.
std::set<IpAddress> reserved_addresses(const IpamPool& pool);

struct PoolUsage {
  uint64_t in_use = 0;     // including the reserved addresses
  uint64_t available = 0;  // within the pool's range; at most UINT64_MAX
};
// `assigned` holds the addresses of the network's endpoints, in any of its pools.
PoolUsage pool_usage(const IpamPool& pool, const std::set<IpAddress>& assigned);

}  // namespace panal
