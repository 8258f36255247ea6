// Resolves the listen, advertise and data path addresses of a node from the host's interfaces. The rules and
// error messages are Docker's. These functions do no I/O.
#pragma once
#include <set>
#include <vector>

#include "base/host_port.h"
#include "base/result.h"

namespace panal {

// Pairs of interface name and IPv4 or IPv6 address, without loopback and link-local addresses.
using HostAddresses = std::vector<std::pair<std::string, std::string>>;

// Accepts values such as "eth0:2377", "0.0.0.0:2377" and "[::]:2377".
Result<HostPort> listen_address(const HostAddresses& host, const std::string& requested);
// Accepts values such as "eth0" and "192.0.2.1:2377"; `port` is the default port. If `requested` is empty,
// returns the host's only address, ignoring the bridges of container engines. `bridges` lists this engine's
// bridges that have custom names.
Result<HostPort> advertised_address(const HostAddresses& host, const std::string& requested, uint16_t port,
                                    const std::set<std::string>& bridges);

// Recognizes the bridges of Panal and Docker by name, so that address detection can skip them.
bool is_engine_bridge(const std::string& interface, const std::set<std::string>& bridges);

// Returns whether this daemon has created the interface. Every node may have the same addresses on those.
bool is_own_interface(const std::string& interface, const std::set<std::string>& bridges);

// Accepts an interface or an address. Returns an empty string if `requested` is empty.
Result<std::string> data_path_address(const HostAddresses& host, const std::string& requested);

}  // namespace panal
