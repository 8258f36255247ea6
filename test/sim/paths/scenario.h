// The path simulator. It runs the real TunnelPaths of several nodes on virtual time, against models of
// WireGuard and of NAT. A seed determines the sites, the nodes and a series of faults. After each fault,
// every path that the network allows must come up in bounded time, with both ends in agreement.
#pragma once
#include <cstdint>
#include <string>

namespace panal::path_sim {

// Returns the first violation, or "". With `verbose`, it prints the faults, the daemons' logs and
// their updates of the devices.
std::string run_seed(uint64_t seed, bool verbose);

}  // namespace panal::path_sim
