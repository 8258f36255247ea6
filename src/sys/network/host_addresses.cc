#include "sys/network/host_addresses.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include "base/fd.h"
#include "io/address_host.h"
#include "network/subnet.h"
#include "network/tunnel_address.h"
#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"
#include "sys/netlink/rtnl.h"

namespace panal {

enum class ListedAddresses { kOwn, kFloating };

// Returns nullopt if the address is of the other kind, or of no use to other hosts. `socket` is any socket.
static std::optional<InterfaceAddress> parse_interface_address(const nlmsghdr* message, int socket,
                                                               ListedAddresses kind) {
  const auto* body = static_cast<const ifaddrmsg*>(mnl_nlmsg_get_payload(message));
  const bool is_ipv6 = body->ifa_family == AF_INET6;
  if (!is_ipv6 && body->ifa_family != AF_INET) return std::nullopt;
  if (is_ipv6 && (body->ifa_scope >= RT_SCOPE_LINK || (body->ifa_flags & IFA_F_DADFAILED)))
    return std::nullopt;

  ifreq link{};
  link.ifr_ifindex = static_cast<int>(body->ifa_index);
  if (::ioctl(socket, SIOCGIFNAME, &link) != 0 || ::ioctl(socket, SIOCGIFFLAGS, &link) != 0)
    return std::nullopt;

  // For IPv4, the bit of IFA_F_TEMPORARY marks a secondary address.
  InterfaceAddress out{.interface = link.ifr_name,
                       .address = {},
                       .prefix_length = body->ifa_prefixlen,
                       .is_temporary = is_ipv6 && (body->ifa_flags & (IFA_F_TEMPORARY | IFA_F_DEPRECATED)),
                       .is_point_to_point = (link.ifr_flags & IFF_POINTOPOINT) != 0};
  each_attribute(message, sizeof(ifaddrmsg), [&](const nlattr* attribute) {
    const int type = mnl_attr_get_type(attribute);
    // If both are present, IFA_ADDRESS is the peer's.
    if (type == IFA_LOCAL || (type == IFA_ADDRESS && out.address.empty()))
      out.address = address_text(attribute, body->ifa_family);
    if (type == IFA_LABEL) out.interface = mnl_attr_get_str(attribute);  // An alias such as "eth0:1".
  });
  const bool is_floating = out.interface.ends_with(kFloatingLabelSuffix);
  if (is_floating != (kind == ListedAddresses::kFloating)) return std::nullopt;
  if (is_floating)
    out.interface = link.ifr_name;
  else if ((link.ifr_flags & IFF_LOOPBACK) || !(link.ifr_flags & IFF_UP))
    return std::nullopt;
  return out;
}

static Result<std::vector<InterfaceAddress>> list_addresses_of_kind(ListedAddresses kind) {
  TRY(auto rtnl, Rtnl::open());
  const Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket) return fail(sys_error(errno, "socket"));

  netlink::Message request(RTM_GETADDR);
  request.body<ifaddrmsg>();
  std::vector<InterfaceAddress> out;
  TRYV(rtnl.dump(request.header, [&](const nlmsghdr* message) {
    if (auto address = parse_interface_address(message, socket.get(), kind))
      out.push_back(std::move(*address));
  }));
  return out;
}

Result<std::vector<InterfaceAddress>> list_interface_addresses() {
  return list_addresses_of_kind(ListedAddresses::kOwn);
}

Result<std::vector<InterfaceAddress>> list_floating_addresses() {
  return list_addresses_of_kind(ListedAddresses::kFloating);
}

Result<std::string> find_interface(const std::string& address) {
  const auto wanted = parse_ip(address);
  TRY(const auto addresses, list_interface_addresses());
  // An address with a label, such as "eth0:1", is listed under that label.
  for (const InterfaceAddress& entry : addresses)
    if (wanted && parse_ip(entry.address) == wanted)
      return entry.interface.substr(0, entry.interface.find(':'));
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
