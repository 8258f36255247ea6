#include "sys/network/nat_and_filter_elements.h"

#include "network/subnet.h"
#include "sys/netlink/message.h"
#include "sys/nft/elements.h"

namespace panal {

using nft::Bytes;

EngineElements bridge_elements(const BridgePlan& plan) {
  EngineElements out;
  const std::string name = Bytes().ifname(plan.name).data();
  // The key is a pair of input and output interface, which matches traffic that stays on this bridge.
  out[{"hairpin", name + name}] = "";
  if (plan.internal) out[{"internal", name}] = "";
  if (!plan.masquerade4) out[{"nonat4", name}] = "";
  if (!plan.masquerade6) out[{"nonat6", name}] = "";
  if (plan.unprotected4) out[{"unprotected4", name}] = "";
  if (plan.unprotected6) out[{"unprotected6", name}] = "";
  if (plan.routed4) out[{"routed4", name}] = "";
  if (plan.routed6) out[{"routed6", name}] = "";
  if (plan.trusts_all_interfaces) out[{"trusting", name}] = "";
  for (const auto& interface : plan.trusted_interfaces)
    out[{"trusted", Bytes().ifname(interface).data() + name}] = "";
  if (!plan.snat4.empty()) out[{"snat4", name}] = Bytes().ip(plan.snat4).data();
  if (!plan.snat6.empty()) out[{"snat6", name}] = Bytes().ip(plan.snat6).data();
  return out;
}

// Each option has the value that produces an element. Only the keys matter, so the addresses are
// placeholders.
EngineElements possible_bridge_elements(const std::string& name) {
  return bridge_elements({.name = name,
                          .internal = true,
                          .masquerade4 = false,
                          .masquerade6 = false,
                          .unprotected4 = true,
                          .unprotected6 = true,
                          .snat4 = "0.0.0.0",
                          .snat6 = "::",
                          .routed4 = true,
                          .routed6 = true,
                          .trusts_all_interfaces = true});
}

bool is_trusted_interface_element(const ElementName& element, const std::string& bridge) {
  return element.first == "trusted" && element.second.ends_with(Bytes().ifname(bridge).data());
}

EngineElements port_elements(const std::vector<PublishedPort>& ports) {
  EngineElements out;
  for (const auto& port : ports) {
    const bool ipv6 = is_ipv6_address(port.container_ip);
    const char* family = ipv6 ? "6" : "4";
    const std::string container_port =
        Bytes().ip(port.container_ip).protocol(port.protocol).pad().port(port.port).pad().data();
    // A routed port is not translated. It is only opened at the container's own address.
    if (port.routed) {
      out[{std::string("open") + family, container_port}] = "";
      continue;
    }
    // A port that is published for the host alone stays closed to direct routing.
    if (!is_loopback_ip(port.host_ip)) out[{std::string("direct") + family, container_port}] = "";
    // NAT cannot translate between IP versions.
    if (is_ipv6_address(port.host_ip) != ipv6) continue;  // HostPorts relays these.
    const bool is_wildcard = port.host_ip == "0.0.0.0" || port.host_ip == "::";
    Bytes key;
    if (!is_wildcard) key.ip(port.host_ip);
    out[{std::string(is_wildcard ? "pub_any" : "pub_ip") + family,
         key.protocol(port.protocol).pad().port(port.host_port).pad().data()}] =
        Bytes().ip(port.container_ip).port(port.port).pad().data();
  }
  return out;
}

EngineElements vxlan_elements(const VxlanPeers& peers) {
  EngineElements out;
  if (peers.port != 0) out[{"vxlan_port", Bytes().port(peers.port).data()}] = "";
  for (const auto& address : peers.addresses)
    if (netlink::parse_address(address))
      out[{is_ipv6_address(address) ? "nodes6" : "nodes4", Bytes().ip(address).data()}] = "";
  return out;
}

}  // namespace panal
