#include "sys/network/bridge_interface_settings.h"

#include "sys/nft/nat_and_filter_tables.h"

namespace panal {

Result<> configure_bridge_port(Rtnl& rtnl, const AttachPlan& plan, PortIsolation isolation) {
  // Hairpin mode lets a container reach itself through its published port.
  if (plan.publishes_ports) TRYV(rtnl.set_hairpin(plan.host_interface));
  if (!plan.isolated) return {};
  // The nftables rules recognize an isolated port by its interface group.
  TRYV(rtnl.set_group(plan.host_interface, nft::kIsolatedGroup));
  return isolation == PortIsolation::kFlag ? rtnl.set_isolated(plan.host_interface) : Result<>{};
}

Result<bool> adopt_isolated_ports() {
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  // Panal's own bridges are in the interface group kBridgeGroup.
  std::set<uint32_t> bridges;
  for (const auto& link : links)
    if (link.group == nft::kBridgeGroup) bridges.insert(link.index);
  bool needs_rules = false;
  for (const auto& link : links) {
    if (link.kind != "veth" || !bridges.contains(link.master)) continue;
    // A port in the group without the kernel's flag relies on the rules.
    needs_rules |= link.group == nft::kIsolatedGroup && !link.is_isolated;
    // A port with the flag but no group is from an earlier release. A failure to set its group is ignored if
    // the port has meanwhile been removed with its container.
    if (!link.is_isolated || link.group != 0) continue;
    if (auto set = rtnl.set_group(link.name, nft::kIsolatedGroup); !set && rtnl.index(link.name) != 0)
      return fail(set.error());
  }
  return needs_rules;
}

}  // namespace panal
