// What the daemon has opened in the host's firewall, and whether it enabled IP forwarding. Containers outlive
// the daemon, so the next daemon continues from this state. It is valid until the host reboots.
#pragma once
#include <string>
#include <vector>

#include "base/result.h"
#include "sys/firewall/filter_table.h"

namespace panal::firewall {

struct FirewallState {
  std::vector<std::string> interfaces;      // created by Panal
  std::vector<std::string> shared_bridges;  // existing bridges that a network uses
  int vxlan_port = 0;                       // 0: none
  int tunnel_port = 0;                      // 0: none
  std::vector<int> encrypted_ports;
  bool vrrp = false;
  // Whether Panal turned forwarding on, and no other program has asked for it since. Only then may Panal drop
  // other forwarded traffic, and turn forwarding off when its rules are removed.
  bool enabled_ipv4_forwarding = false;
  bool enabled_ipv6_forwarding = false;

  bool& owns_forwarding(IpVersion version) {
    return version == IpVersion::k4 ? enabled_ipv4_forwarding : enabled_ipv6_forwarding;
  }
  bool operator==(const FirewallState&) const = default;
};

// Returns the empty state if there is none from this boot.
Result<FirewallState> load_state(const std::string& exec_root);
Result<> save_state(const std::string& exec_root, const FirewallState& state);

}  // namespace panal::firewall
