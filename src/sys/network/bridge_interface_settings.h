// The settings of a container's port on a bridge. They give the same result whether or not br_netfilter is
// active. Blocking, in the calling thread's namespace.
//
// With br_netfilter, a connection to a published port of a container on the same bridge is translated and
// then bridged, not routed. The kernel's port isolation would drop it, and so would the rule that a frame
// never leaves through the port on which it arrived.
#pragma once
#include "io/network_plans.h"
#include "sys/netlink/rtnl.h"

namespace panal {

// The kernel isolates two ports if both have the flag. A port without it relies on nft::isolation_table().
enum class PortIsolation { kFlag, kRules };

// Configures the bridge's end of a container's veth pair: hairpin mode if the container publishes ports, and
// isolation if its network has icc=false. `plan.host_interface` is the interface name of that end.
Result<> configure_bridge_port(Rtnl& rtnl, const AttachPlan& plan, PortIsolation isolation);

// Adds the isolated ports of earlier releases to the group that the rules match. Returns whether any port
// relies on the rules.
Result<bool> adopt_isolated_ports();

}  // namespace panal
