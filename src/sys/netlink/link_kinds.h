// Creates network interfaces of the kinds that Panal uses, in the namespace of `rtnl`. If the name is taken,
// add_veth(), add_macvlan() and add_ipvlan() fail. The others succeed and leave the existing interface
// unchanged.
#pragma once
#include "sys/netlink/rtnl.h"

namespace panal::netlink {

// Creates a bridge without STP and multicast snooping. `group` is its interface group, or 0 for the default.
Result<> add_bridge(Rtnl& rtnl, const std::string& name, uint32_t group, int mtu);
// Creates a veth pair, with `name` in this namespace and `peer` in the namespace of the descriptor `peer_ns`.
// `name` is brought up and attached to the bridge `master`. `master` and `peer_mac` may be empty.
Result<> add_veth(Rtnl& rtnl, const std::string& name, const std::string& peer, int peer_ns,
                  const std::string& peer_mac, int mtu, const std::string& master);
// Creates a VXLAN device. Its socket stays in this namespace even if the device is moved.
// With `proxy`, it responds to ARP requests from its neighbor table. `local` and `mac` may be empty.
Result<> add_vxlan(Rtnl& rtnl, const std::string& name, uint32_t vni, uint16_t port, const std::string& local,
                   bool proxy, const std::string& mac);
// Its UDP socket stays in this namespace even if the device is moved.
Result<> add_wireguard(Rtnl& rtnl, const std::string& name);
Result<> add_dummy(Rtnl& rtnl, const std::string& name);
Result<> add_vlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int id);
// These create a subinterface of `parent` in the namespace of the descriptor `ns`. An `mtu` of 0 means the
// parent's. Linux 6.1 rejects a name that also exists in this namespace.
Result<> add_macvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint32_t mode,
                     const std::string& mac, int mtu);
Result<> add_ipvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint16_t mode,
                    uint16_t flags, int mtu);

}  // namespace panal::netlink
