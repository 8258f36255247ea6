#include "swarm/control/floating_address.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "model/cluster_state.h"
#include "network/subnet.h"
#include "swarm/http_ingress/proxy_ports.h"
#include "swarm/spec/address_candidates.h"
#include "swarm/spec/rehearsal.h"

namespace panal::control {

Result<FloatingAddress> parse_floating_address(const Store& store, const std::string& text) {
  const auto subnet = parse_subnet(text.contains('/') ? text : text + "/32");
  if (!subnet || subnet->base.ipv6)
    return fail(Code::kInvalid, "the floating address must be an IPv4 address, such as 192.168.1.240");
  if (is_rehearsal(store)) return fail(Code::kConflict, "a test restore cannot have a floating address");

  FloatingAddress floating{format_ip(subnet->base), subnet->prefix < 32 ? format_subnet(*subnet) : ""};
  for (const auto& [id, node] : store.nodes)
    if (node.address == floating.address || node.data_address == floating.address)
      return fail(Code::kConflict, fmt::format("{} is in use by the node {}: choose a free address",
                                               floating.address, display_name(node)));
  TRYV(check_listens_everywhere(store.cluster.ingress, {}, "a floating address"));
  return floating;
}

// Starts at the address's last byte, so that two swarms on a LAN differ even while one of them is off.
static Result<uint32_t> choose_router_id(const IpAddress& ip, const std::set<uint32_t>& used) {
  for (uint32_t step = 0; step < 256; ++step)
    if (const uint32_t id = static_cast<uint8_t>(ip.value + step); id != 0 && !used.contains(id)) return id;
  return fail(Code::kConflict, "all VRRP router IDs are in use on the subnet");
}

Result<FloatingAddress> complete_floating_address(const Store& store, FloatingAddress floating,
                                                  const std::map<std::string, AddressSurvey>& surveys) {
  const IpAddress ip = parse_ip(floating.address).value_or(IpAddress{});
  std::optional<IpSubnet> lan;
  std::set<uint32_t> router_ids;
  std::vector<std::string> lacking;
  for (const auto& [id, survey] : surveys) {
    const auto subnet = parse_subnet(survey.subnet);
    if (!subnet || !subnet->contains(ip) || !store.node(id)) continue;
    if (!survey.owner.empty())
      return fail(Code::kConflict, fmt::format("{} is in use by {:.64}: choose a free address",
                                               floating.address, survey.owner));
    if (ip == subnet->first() || ip == subnet->last())
      return fail(Code::kInvalid, fmt::format("{} is the network or broadcast address of {}",
                                              floating.address, survey.subnet));
    if (!lan || subnet->prefix < lan->prefix) lan = subnet;
    router_ids.insert(survey.router_ids.begin(), survey.router_ids.end());
    if (!survey.has_keepalived) lacking.push_back(display_name(*store.node(id)));
  }
  if (!lan)
    return fail(Code::kConflict, fmt::format("no node can hold {}: {}", floating.address,
                                             explain_missing_candidates(store, floating)));
  std::ranges::sort(lacking);
  if (!lacking.empty())
    return fail(Code::kConflict, fmt::format("keepalived is not installed on {}: install the package "
                                             "keepalived there, or exclude a node with the label {}=no",
                                             join(lacking, ", "), kFloatingAddressLabel));

  floating.subnet = format_subnet(*lan);
  TRY(floating.router_id, choose_router_id(ip, router_ids));
  return floating;
}

Result<Command> set_floating_address(const Context& context, const std::optional<FloatingAddress>& floating) {
  // The swarm may have changed during the survey.
  if (floating) TRYV(parse_floating_address(context.store, floating->address));
  ClusterSettings settings = context.store.cluster;
  settings.floating_address = floating;
  return replacement(context, Kind::kCluster, std::move(settings), context.store.cluster.meta.version);
}

}  // namespace panal::control
