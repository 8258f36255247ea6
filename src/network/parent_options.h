// Options of networks whose containers share one of the host's interfaces (macvlan, ipvlan), by Docker's
// names, read once into what they mean; pure.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

struct ParentOptions {
  std::string parent;  // the host's interface; empty: one that leads nowhere
  std::string mode;    // macvlan: bridge, private, vepa, passthru; ipvlan: l2, l3, l3s
  std::string flag;    // ipvlan: bridge, private, vepa
  int mtu = 0;         // 0: the parent's
  /// Packets are routed to the parent, without a neighbour that would be a gateway.
  bool is_routed() const { return mode == "l3" || mode == "l3s"; }
};

bool uses_parent_interface(const std::string& driver);

/// Refuses values that say nothing, and by name what such a driver does not have.
Result<ParentOptions> parse_parent_options(const std::string& driver,
                                           const std::map<std::string, std::string>& options);

struct VlanName {
  std::string parent;  // the interface that carries it
  int id = 0;
};
/// "eth0.50": VLAN 50 on eth0.
Result<VlanName> parse_vlan_name(const std::string& name);

}  // namespace panal
