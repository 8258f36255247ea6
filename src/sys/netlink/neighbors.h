// Manages the static entries of an interface's neighbor table, which maps IP to MAC addresses, and of a VXLAN
// device's forwarding database (FDB), which maps MAC addresses to nodes.
//
// `name` is always the name of an interface. The `destination` of an FDB entry is the IP address of a node.
#pragma once
#include "sys/netlink/rtnl.h"

namespace panal::netlink {

struct FdbEntry {
  std::string mac, destination;
  auto operator<=>(const FdbEntry&) const = default;
};

Result<> set_neighbor(Rtnl& rtnl, const std::string& name, const std::string& address,
                      const std::string& mac);
Result<> remove_neighbor(Rtnl& rtnl, const std::string& name, const std::string& address);
Result<> set_fdb(Rtnl& rtnl, const std::string& name, const std::string& mac, const std::string& destination);
Result<> remove_fdb(Rtnl& rtnl, const std::string& name, const std::string& mac,
                    const std::string& destination);
// Makes the bridge of `port` forward frames for `mac` to that port, whatever it has learned.
Result<> set_bridge_fdb(Rtnl& rtnl, const std::string& port, const std::string& mac);
// Returns the entries of a VXLAN device's own FDB that lead to a node, without those of its bridge.
Result<std::set<FdbEntry>> list_fdb(Rtnl& rtnl, const std::string& name);
// Returns the MAC addresses of the permanent neighbors, by IP address.
Result<std::map<std::string, std::string>> list_neighbors(Rtnl& rtnl, const std::string& name);

}  // namespace panal::netlink
