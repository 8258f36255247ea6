#include "sys/netlink/link_kinds.h"

#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>

#include "sys/netlink/message.h"

namespace panal::netlink {

namespace {

// A request to create the interface `name`.
struct NewLink : Message {
  explicit NewLink(const std::string& name, unsigned flags = 0)
      : Message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL) {
    body<ifinfomsg>()->ifi_flags = flags;
    mnl_attr_put_strz(header, IFLA_IFNAME, name.c_str());
  }
};

}  // namespace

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
  NewLink message(name);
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
  NewLink message(name, IFF_UP);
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
  NewLink message(name);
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
  NewLink message(name);
  put_kind(message, "wireguard", [] {});
  return rtnl.request(message.header, "create WireGuard interface", name, {EEXIST});
}

Result<> add_dummy(Rtnl& rtnl, const std::string& name) {
  NewLink message(name);
  put_kind(message, "dummy", [] {});
  return rtnl.request(message.header, "create dummy interface", name, {EEXIST});
}

Result<> add_vlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int id) {
  NewLink message(name);
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(rtnl.index(parent)));
  put_kind(message, "vlan",
           [&] { mnl_attr_put_u16(message.header, IFLA_VLAN_ID, static_cast<uint16_t>(id)); });
  return rtnl.request(message.header, "create vlan link", name, {EEXIST});
}

// Writes the attributes that macvlan and ipvlan requests share. `parent` is an interface index.
static void put_parent(Message& message, int parent, int ns, int mtu) {
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(parent));
  mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(ns));
  if (mtu > 0) mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
}

Result<> add_macvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint32_t mode,
                     const std::string& mac, int mtu) {
  NewLink message(name);
  put_parent(message, rtnl.index(parent), ns, mtu);
  if (!mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  put_kind(message, "macvlan", [&] { mnl_attr_put_u32(message.header, IFLA_MACVLAN_MODE, mode); });
  return rtnl.request(message.header, "create the macvlan port on", parent);
}

Result<> add_ipvlan(Rtnl& rtnl, const std::string& name, const std::string& parent, int ns, uint16_t mode,
                    uint16_t flags, int mtu) {
  NewLink message(name);
  put_parent(message, rtnl.index(parent), ns, mtu);
  put_kind(message, "ipvlan", [&] {
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_MODE, mode);
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_FLAGS, flags);
  });
  return rtnl.request(message.header, "create the ipvlan port on", parent);
}

}  // namespace panal::netlink
