// Brings iptables' filter table of one address family in line with a FilterSpec, in both backends.
//
// The backend of the host's `iptables` command always gets Panal's rules. The other one gets them if it has a
// filter table, because a packet must pass both.
#pragma once
#include "base/result.h"
#include "sys/firewall/filter_plan.h"
#include "sys/loop/asio_loop.h"

namespace panal::firewall {

struct IptablesState {
  std::vector<std::string> backends;        // those with Panal's rules: iptables-nft, iptables-legacy
  std::vector<std::string> blocking_rules;  // for each rule that blocks containers, the command to delete it
};

Task<Result<IptablesState>> reconcile_iptables(AsioLoop& loop, IpVersion version, FilterSpec spec);

// The legacy backend sends no notifications. This value changes when a rule is added or removed there. It is
// std::nullopt if the backend is not installed.
std::optional<std::string> legacy_fingerprint();

}  // namespace panal::firewall
