// On an overlay network with IPv6 each address of IPv4 has one of IPv6 that follows from it: managers give
// out one, and every node knows both. Pure.
#pragma once
#include "base/result.h"
#include "model/image.h"

namespace panal {

/// The IPv6 address that goes with `four`, by a network's pools of both families; empty without IPv6.
std::string paired_ipv6_address(const std::vector<IpamPool>& pools, const std::string& ipv4);
/// Has the IPv6 subnet room for all addresses of the others?
Result<> validate_paired_ipv6(const std::vector<IpamPool>& pools);

}  // namespace panal
