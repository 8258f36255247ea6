// The filter table of iptables' nftables backend, through netlink, so that the iptables program need not be
// installed. Rules use only expressions that both iptables and nft can list and restore. They have no
// counters, so traffic does not change a saved ruleset. Blocking.
#pragma once
#include "base/result.h"
#include "sys/firewall/filter_table.h"

namespace panal::firewall {

// Empty if there is no such table.
Result<FilterTable> read_nft_filter(IpVersion version);
Result<> apply_nft_edits(IpVersion version, const std::vector<FilterEdit>& edits);
// Removes the table if all it has is an empty FORWARD chain that accepts.
Result<> remove_unused_nft_filter(IpVersion version);

}  // namespace panal::firewall
