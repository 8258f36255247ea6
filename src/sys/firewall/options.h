// The daemon's settings for the host's firewall, and the removal of everything that it added there.
#pragma once
#include <string>

#include "base/result.h"

namespace panal {

struct FirewallOptions {
  bool iptables = true;             // maintain rules in iptables and firewalld
  bool ip6tables = true;            // maintain rules in ip6tables
  bool ip_forward = true;           // enable IP forwarding
  bool ip_forward_no_drop = false;  // after enabling it, forward other traffic too
};

// Removes Panal's rules from iptables and firewalld, and disables IP forwarding if Panal enabled it and no
// other program needs it. The daemon must be stopped. Blocks, and runs an event loop of its own.
Result<> remove_firewall_rules(const std::string& exec_root);

}  // namespace panal
