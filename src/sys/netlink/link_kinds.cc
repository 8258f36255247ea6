#include "sys/netlink/link_kinds.h"

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>

#include "sys/netlink/message.h"

namespace panal::netlink {

// Adds the link's kind and the attributes that are specific to it.
template <class F>
static void put_kind(Message& message, const char* kind, F put_data) {
  nlattr* info = mnl_attr_nest_start(message.header, IFLA_LINKINFO);
  mnl_attr_put_strz(message.header, IFLA_INFO_KIND, kind);
  nlattr* data = mnl_attr_nest_start(message.header, IFLA_INFO_DATA);
  put_data();
  mnl_attr_nest_end(message.header, data);
  mnl_attr_nest_end(message.header, info);
}

Result<> add_bridge(Rtnl& rtnl, const std::string& name, uint32_t group, int mtu) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  if (group) mnl_attr_put_u32(message.header, IFLA_GROUP, group);
  mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
  put_kind(message, "bridge", [&] {
    mnl_attr_put_u32(message.header, IFLA_BR_STP_STATE, 0);
    mnl_attr_put_u32(message.header, IFLA_BR_FORWARD_DELAY, 0);
    mnl_attr_put_u8(message.header, IFLA_BR_MCAST_SNOOPING, 0);
  });
  return rtnl.request(message.header, "create bridge", name, {EEXIST});
}

Result<> add_veth(Rtnl& rtnl, const std::string& name, const std::string& peer, int peer_ns,
                  const std::string& peer_mac, int mtu, const std::string& master) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>()->ifi_flags = IFF_UP;
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
  if (!master.empty())
    mnl_attr_put_u32(message.header, IFLA_MASTER, static_cast<uint32_t>(rtnl.index(master)));
  put_kind(message, "veth", [&] {
    nlattr* peer_info = mnl_attr_nest_start(message.header, VETH_INFO_PEER);
    message.body<ifinfomsg>();  // The peer is brought up later, in its own namespace.
    mnl_attr_put_strz(message.header, IFLA_IFNAME, peer.c_str());
    mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
    mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(peer_ns));
    if (!peer_mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(peer_mac).bytes.data());
    mnl_attr_nest_end(message.header, peer_info);
  });
  return rtnl.request(message.header, "create veth", name);
}

Result<> add_vxlan(Rtnl& rtnl, const std::string& name, uint32_t vni, uint16_t port, const std::string& local,
                   bool proxy, const std::string& mac) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  if (!mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  put_kind(message, "vxlan", [&] {
    mnl_attr_put_u32(message.header, IFLA_VXLAN_ID, vni);
    mnl_attr_put_u16(message.header, IFLA_VXLAN_PORT, htons(port));
    // The daemon programs the FDB from the managers' tables, so the device does not learn from traffic.
    mnl_attr_put_u8(message.header, IFLA_VXLAN_LEARNING, 0);
    if (proxy) mnl_attr_put_u8(message.header, IFLA_VXLAN_PROXY, 1);
    if (const auto a = parse_address(local))
      mnl_attr_put(message.header, a->family == AF_INET ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6, a->size(),
                   a->bytes.data());
  });
  return rtnl.request(message.header, "create vxlan", name, {EEXIST});
}

Result<> add_wireguard(Rtnl& rtnl, const std::string& name) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  put_kind(message, "wireguard", [] {});
  return rtnl.request(message.header, "create WireGuard interface", name, {EEXIST});
}

Result<> add_dummy(Rtnl& rtnl, const std::string& name) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  put_kind(message, "dummy", [] {});
  return rtnl.request(message.header, "create dummy interface", name, {EEXIST});
}

Result<> add_vlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int id) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(rtnl.index(parent)));
  put_kind(message, "vlan",
           [&] { mnl_attr_put_u16(message.header, IFLA_VLAN_ID, static_cast<uint16_t>(id)); });
  return rtnl.request(message.header, "create vlan link", name, {EEXIST});
}

// Writes the attributes that macvlan and ipvlan requests share. `parent` is an interface index.
static void begin_on_parent(Message& message, const std::string& name, int parent, int ns, int mtu) {
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(parent));
  mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(ns));
  if (mtu > 0) mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
}

Result<> add_macvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint32_t mode,
                     const std::string& mac, int mtu) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  begin_on_parent(message, name, rtnl.index(parent), ns, mtu);
  if (!mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  put_kind(message, "macvlan", [&] { mnl_attr_put_u32(message.header, IFLA_MACVLAN_MODE, mode); });
  return rtnl.request(message.header, "create the macvlan port on", parent);
}

Result<> add_ipvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint16_t mode,
                    uint16_t flags, int mtu) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  begin_on_parent(message, name, rtnl.index(parent), ns, mtu);
  put_kind(message, "ipvlan", [&] {
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_MODE, mode);
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_FLAGS, flags);
  });
  return rtnl.request(message.header, "create the ipvlan port on", parent);
}

}  // namespace panal::netlink
