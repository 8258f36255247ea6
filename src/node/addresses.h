// Which of the machine's addresses a node listens on, and which one it tells the others: by Docker's rules,
// in Docker's words. Pure.
#pragma once
#include <set>
#include <vector>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

/// Interface and address, of IPv4 and IPv6, without loopback and link-local ones.
using HostAddresses = std::vector<std::pair<std::string, std::string>>;

/// "eth0:2377", "0.0.0.0:2377", "[::]:2377".
Result<HostPort> listen_address(const HostAddresses& host, const std::string& requested);
/// "eth0", "192.0.2.1:2377"; without a port `port`. `wanted` empty: the machine's only address. Interfaces of
/// container engines never count for that: `bridges` are those of this one that have names of their own.
Result<HostPort> advertised_address(const HostAddresses& host, const std::string& requested, uint16_t port,
                                    const std::set<std::string>& bridges);

/// An interface or an address; empty when none is wanted.
Result<std::string> data_path_address(const HostAddresses& host, const std::string& requested);

}  // namespace panal
