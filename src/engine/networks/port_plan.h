// Decides how the published ports of a container change when it starts, or joins or leaves a network. This
// code does no I/O.
#pragma once
#include "model/endpoint.h"

namespace panal {

// A request to publish a port on one of the host ports `first` to `last`, or on any free port if they are 0.
// Without `host_ip`, the network's default address applies.
struct PortRequest {
  std::string host_ip, protocol;
  uint16_t port = 0, first = 0, last = 0;
};

// The addresses that a container's published ports lead to, from its first non-internal bridge network of
// each IP version. `host_binding` is the network's default host address for published ports. `routed4` and
// `routed6` stand for the gateway mode "routed", in which ports are reached at the container's own address.
struct PortTarget {
  std::string ipv4, ipv6, host_binding;
  bool routed4 = false, routed6 = false;
  // The container's addresses on all of its routed networks, whichever network provides its default route.
  std::vector<std::string> routed_addresses;
  bool has_address() const { return !ipv4.empty() || !ipv6.empty(); }
};

struct PortPlan {
  std::vector<PublishedPort> kept, stale;  // Together, the current ports.
  std::vector<PublishedPort> routed;       // New ports that need no host port.
  std::vector<PortRequest> requests;       // For new host ports.
};

// `configured` holds the requests of the container's configuration.
PortPlan plan_ports(const std::vector<PublishedPort>& current, const PortTarget& target,
                    const std::vector<PortRequest>& configured);

}  // namespace panal
