// Creates and removes the bridges of local networks, together with their nftables elements and their openings
// in the host's firewall.
#pragma once
#include "sys/network/bridge_address_watch.h"
#include "sys/network/host_rules.h"

namespace panal {

class Bridges {
 public:
  Bridges(AsioLoop& loop, HostRules& rules, firewall::HostFirewall& firewall, BridgeAddressWatch& addresses)
      : loop_(loop), rules_(rules), firewall_(firewall), addresses_(addresses) {}

  // Creates or configures the bridge, and adds its rules. It does not wait for the firewall, so that a daemon
  // with many networks opens them all at once. Call HostFirewall::sync() before attaching a container.
  Task<Result<>> ensure(BridgePlan plan);
  Task<Result<>> remove(std::string name);
  // Undoes ensure() on an external bridge. The bridge and its addresses remain. An external bridge is one
  // that the user has created.
  Task<Result<>> release(std::string name);

 private:
  Task<Result<>> remove_rules(std::string name);

  AsioLoop& loop_;
  HostRules& rules_;
  firewall::HostFirewall& firewall_;
  BridgeAddressWatch& addresses_;
};

// Returns a bridge's addresses in CIDR form, or none if it does not exist. Fails for other kinds of
// interface.
Result<std::vector<std::string>> read_bridge_addresses(const std::string& name);

}  // namespace panal
