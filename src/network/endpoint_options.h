// Parses the DriverOpts of an endpoint, which set the name and the sysctls of the container's interface.
// This code does no I/O.
#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace panal {

struct EndpointOptions {
  std::string interface;                                     // Empty for the network's default.
  std::vector<std::pair<std::string, std::string>> sysctls;  // "net/ipv4/conf/IFNAME/forwarding" -> "1"
};
// Uses Docker's error messages, and rejects unsupported options that start with "com.docker.network.".
Result<EndpointOptions> parse_endpoint_options(const std::map<std::string, std::string>& options);

// The agent sets these on a task's endpoint on the ingress network. Each lists the task's ports of one
// protocol that the mesh publishes, as in "53-53,5000-5010".
constexpr const char* kMeshUdpPortsOption = "panal.mesh.udp-ports";
constexpr const char* kMeshSctpPortsOption = "panal.mesh.sctp-ports";

// Returns whether a container's sysctls (--sysctl) disable IPv6 on all of its interfaces.
bool disables_ipv6(const std::map<std::string, std::string>& sysctls);
constexpr const char* kDisableIpv6Sysctl = "net.ipv6.conf.all.disable_ipv6";

}  // namespace panal
