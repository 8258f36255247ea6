// Parses and validates the driver options of macvlan and ipvlan networks, whose containers share a parent
// interface of the host. The options have Docker's names. This code does no I/O.
#pragma once
#include <map>
#include <string>

#include "base/result.h"

namespace panal {

struct ParentOptions {
  std::string parent;  // If empty, the engine creates a dummy interface.
  std::string mode;    // macvlan: bridge, private, vepa, passthru; ipvlan: l2, l3, l3s
  std::string flag;    // ipvlan: bridge, private, vepa
  int mtu = 0;         // 0 to use the parent's MTU.
  // In the L3 modes, packets are routed to the parent interface and there is no gateway.
  bool is_routed() const { return mode == "l3" || mode == "l3s"; }
};

bool uses_parent_interface(const std::string& driver);

// Rejects invalid values, the options of the other of the two drivers, and unsupported options that start
// with "com.docker.network.". Any other unknown option is ignored.
Result<ParentOptions> parse_parent_options(const std::string& driver,
                                           const std::map<std::string, std::string>& options);

struct VlanName {
  std::string parent;
  int id = 0;
};
// Parses "eth0.50" as VLAN 50 on eth0.
Result<VlanName> parse_vlan_name(const std::string& name);

}  // namespace panal
