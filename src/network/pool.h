// What a network says of its addresses (IPAM); pure.
#pragma once
#include "base/result.h"
#include "model/image.h"
#include "network/subnet.h"

namespace panal {

/// Whether the user's range, gateway and reserved addresses fit the subnet, which is there.
Result<> validate_pool(const IpamPool& pool);
/// The first address that nobody has reserved.
Result<IpAddress> default_gateway(const IpamPool& pool);
/// Of IPv6, by what it names.
bool is_ipv6(const IpamPool& pool);
/// A bridge that was there keeps its addresses (CIDR): where the user named no subnet of that family, the
/// network is theirs, and where no gateway, the host's own address is it.
void adopt_bridge_addresses(std::vector<IpamPool>& pools, const std::vector<std::string>& addresses,
                            bool ipv6);

}  // namespace panal
