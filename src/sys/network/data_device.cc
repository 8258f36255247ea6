#include "sys/network/data_device.h"

#include "network/subnet.h"
#include "network/tunnel_address.h"
#include "sys/netlink/rtnl.h"
#include "sys/network/interfaces.h"

namespace panal {

Result<std::string> find_interface(const std::string& address) {
  const auto wanted = parse_ip(address);
  TRY(const auto addresses, list_host_addresses());
  // An address with a label, such as "eth0:1", is listed under that label.
  for (const auto& [label, assigned] : addresses)
    if (wanted && parse_ip(assigned) == wanted) return label.substr(0, label.find(':'));
  return std::string();
}

Result<DataDevice> find_data_device(const std::string& address) {
  TRY(const std::string name, find_interface(address));
  TRY(auto rtnl, Rtnl::open());
  TRY(const auto links, rtnl.list_links());
  for (const LinkInfo& link : links) {
    if (link.name != name) continue;
    // Panal's own WireGuard device, which has a tunnel address, does not count as a VPN.
    const bool is_tunnel = link.kind == "wireguard" || link.kind == "tun";
    return DataDevice{.name = name, .mtu = link.mtu, .is_vpn = is_tunnel && !is_tunnel_address(address)};
  }
  return DataDevice{};
}

}  // namespace panal
