#include "lab/site.h"

#include <fmt/format.h>

#include "base/path.h"
#include "base/text.h"

namespace panal {

// Nodes have the host numbers below those of routers and gateways.
static constexpr int kFirstRouterHost = 100;
static constexpr int kGatewayHost = 254;

std::string nat_name(NatKind nat) {
  switch (nat) {
    case NatKind::kNone:
      return "none";
    case NatKind::kPlain:
      return "plain";
    case NatKind::kRandom:
      return "random";
  }
  return "";
}

Result<NatKind> parse_nat(const std::string& text) {
  for (const NatKind nat : {NatKind::kPlain, NatKind::kRandom})
    if (text == nat_name(nat)) return nat;
  return fail(Code::kInvalid, "invalid NAT type \"" + text + "\": must be \"plain\" or \"random\"");
}

Result<> check_site_name(const std::string& name) {
  constexpr size_t kMaxLength = 32;
  if (!is_valid_name(name, 1) || name.size() > kMaxLength)
    return fail(Code::kInvalid,
                fmt::format("invalid site name {:?}: it must match [a-zA-Z0-9][a-zA-Z0-9_.-]* "
                            "and have at most {} characters",
                            name, kMaxLength));
  const bool is_node_name = parse_int(name.starts_with("node") ? name.substr(4) : name).has_value();
  if (is_node_name || name == kLabSwitch)
    return fail(Code::kInvalid,
                "invalid site name \"" + name + "\": it is reserved for a node or for the switch");
  return {};
}

std::string site_address(const LabSite& site, int node_number) {
  if (site.has_router()) return fmt::format("192.168.{}.{}", site.number, node_number);
  // 203.0.113.0/24 is reserved for documentation, and Panal treats it as public.
  return fmt::format("{}.{}", site.name == kPublicSite ? "203.0.113" : "10.88.0", node_number);
}

std::string site_subnet(const LabSite& site) { return site_address(site, 0) + "/24"; }

std::string site_gateway(const LabSite& site) { return site_address(site, kGatewayHost); }

std::string router_public_address(const LabSite& site) {
  return site_address({.name = kPublicSite}, kFirstRouterHost + site.number);
}

bool can_connect(const LabSite& from, const LabSite& to) { return !to.has_router() || from.name == to.name; }

// The chain "limits" runs before the kernel reassembles fragments, and exempts packets to the router's own
// address at the site. The chain "input" drops unsolicited packets before conntrack records them, as a home
// router does. Otherwise, a peer's first packet would occupy the port that a node at the site is about to
// use.
std::string router_rules(const LabSite& site) {
  std::string limits;
  // The mask 0x3fff selects the "more fragments" flag and the fragment offset, so it matches every fragment.
  if (site.drops_fragments)
    limits += fmt::format("ip length > {} drop; ip frag-off & 0x3fff != 0 drop; ", site.mtu);
  if (site.drops_udp) limits += "ip protocol udp drop; ";
  return fmt::format(R"(table ip router {{
  chain limits {{ type filter hook prerouting priority -450; ip daddr {3} accept; {0}}}
  chain input {{ type filter hook input priority 0; iifname {1} ct state new drop; }}
  chain forward {{ type filter hook forward priority 0; iifname {1} ct state new drop; }}
  chain nat {{ type nat hook postrouting priority 100; oifname {1} masquerade {2}; }}
}}
)",
                     limits, kRouterUplink, site.nat == NatKind::kRandom ? "fully-random" : "",
                     site_gateway(site));
}

}  // namespace panal
