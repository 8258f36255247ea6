// The methods of Rtnl that create, change and remove links. Addresses, routes and neighbors are in rtnl.cc.
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>

#include "sys/netlink/attributes.h"
#include "sys/netlink/message.h"
#include "sys/netlink/rtnl.h"

namespace panal {

using namespace netlink;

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

Result<> Rtnl::add_bridge(const std::string& name, uint32_t group, int mtu) {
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
  return request(message.header, "create bridge", name, {EEXIST});
}

Result<> Rtnl::add_veth(const std::string& name, const std::string& peer, int peer_ns,
                        const std::string& peer_mac, int mtu, const std::string& master) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>()->ifi_flags = IFF_UP;
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
  if (!master.empty()) mnl_attr_put_u32(message.header, IFLA_MASTER, static_cast<uint32_t>(index(master)));
  put_kind(message, "veth", [&] {
    nlattr* peer_info = mnl_attr_nest_start(message.header, VETH_INFO_PEER);
    message.body<ifinfomsg>();  // The peer is brought up later, in its own namespace.
    mnl_attr_put_strz(message.header, IFLA_IFNAME, peer.c_str());
    mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
    mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(peer_ns));
    if (!peer_mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(peer_mac).bytes.data());
    mnl_attr_nest_end(message.header, peer_info);
  });
  return request(message.header, "create veth", name);
}

Result<> Rtnl::add_vxlan(const std::string& name, uint32_t vni, uint16_t port, const std::string& local,
                         bool proxy, const std::string& mac) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  if (!mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  put_kind(message, "vxlan", [&] {
    mnl_attr_put_u32(message.header, IFLA_VXLAN_ID, vni);
    mnl_attr_put_u16(message.header, IFLA_VXLAN_PORT, htons(port));
    mnl_attr_put_u8(message.header, IFLA_VXLAN_LEARNING, 0);
    if (proxy) mnl_attr_put_u8(message.header, IFLA_VXLAN_PROXY, 1);
    if (const auto a = parse_address(local))
      mnl_attr_put(message.header, a->family == AF_INET ? IFLA_VXLAN_LOCAL : IFLA_VXLAN_LOCAL6, a->size(),
                   a->bytes.data());
  });
  return request(message.header, "create vxlan", name, {EEXIST});
}

Result<> Rtnl::add_dummy(const std::string& name) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  put_kind(message, "dummy", [] {});
  return request(message.header, "create dummy interface", name, {EEXIST});
}

Result<> Rtnl::add_vlan(const std::string& name, const std::string& parent, int id) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(index(parent)));
  put_kind(message, "vlan",
           [&] { mnl_attr_put_u16(message.header, IFLA_VLAN_ID, static_cast<uint16_t>(id)); });
  return request(message.header, "create vlan link", name, {EEXIST});
}

static void begin_on_parent(Message& message, const std::string& name, int parent, int ns, int mtu) {
  message.body<ifinfomsg>();
  mnl_attr_put_strz(message.header, IFLA_IFNAME, name.c_str());
  mnl_attr_put_u32(message.header, IFLA_LINK, static_cast<uint32_t>(parent));
  mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(ns));
  if (mtu > 0) mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
}

Result<> Rtnl::add_macvlan(const std::string& name, const std::string& parent, int ns, uint32_t mode,
                           const std::string& mac, int mtu) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  begin_on_parent(message, name, index(parent), ns, mtu);
  if (!mac.empty()) mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  put_kind(message, "macvlan", [&] { mnl_attr_put_u32(message.header, IFLA_MACVLAN_MODE, mode); });
  return request(message.header, "create the macvlan port on", parent);
}

Result<> Rtnl::add_ipvlan(const std::string& name, const std::string& parent, int ns, uint16_t mode,
                          uint16_t flags, int mtu) {
  Message message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL);
  begin_on_parent(message, name, index(parent), ns, mtu);
  put_kind(message, "ipvlan", [&] {
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_MODE, mode);
    mnl_attr_put_u16(message.header, IFLA_IPVLAN_FLAGS, flags);
  });
  return request(message.header, "create the ipvlan port on", parent);
}

Result<> Rtnl::move(const std::string& name, int ns, const std::string& new_name) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put_u32(message.header, IFLA_NET_NS_FD, static_cast<uint32_t>(ns));
  mnl_attr_put_strz(message.header, IFLA_IFNAME, new_name.c_str());
  return request(message.header, "move link", name);
}

Result<> Rtnl::rename(const std::string& name, const std::string& new_name) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put_strz(message.header, IFLA_IFNAME, new_name.c_str());
  return request(message.header, "rename link", name);
}

Result<> Rtnl::remove(const std::string& name) {
  Message message(RTM_DELLINK);
  const int at = index(name);
  if (at == 0) return {};
  message.body<ifinfomsg>()->ifi_index = at;
  return request(message.header, "remove link", name, {ENODEV});
}

static void put_altname(Message& message, int index, const std::string& altname) {
  message.body<ifinfomsg>()->ifi_index = index;
  nlattr* list = mnl_attr_nest_start(message.header, IFLA_PROP_LIST | NLA_F_NESTED);
  mnl_attr_put_strz(message.header, IFLA_ALT_IFNAME, altname.c_str());
  mnl_attr_nest_end(message.header, list);
}

Result<> Rtnl::add_altname(const std::string& name, const std::string& altname) {
  Message message(RTM_NEWLINKPROP, NLM_F_CREATE | NLM_F_EXCL | NLM_F_APPEND);
  put_altname(message, index(name), altname);
  return request(message.header, "add alternative name " + altname + " to", name);
}

Result<> Rtnl::remove_altname(const std::string& name, const std::string& altname) {
  Message message(RTM_DELLINKPROP);
  put_altname(message, index(name), altname);
  return request(message.header, "remove alternative name " + altname + " from", name, {ENOENT});
}

Result<> Rtnl::set_up(const std::string& name) {
  Message message(RTM_NEWLINK);
  auto* body = message.body<ifinfomsg>();
  body->ifi_index = index(name);
  body->ifi_flags = IFF_UP;
  body->ifi_change = IFF_UP;
  return request(message.header, "set link up", name);
}

Result<> Rtnl::set_down(const std::string& name) {
  Message message(RTM_NEWLINK);
  auto* body = message.body<ifinfomsg>();
  body->ifi_index = index(name);
  body->ifi_flags = 0;
  body->ifi_change = IFF_UP;
  return request(message.header, "set link down", name);
}

Result<> Rtnl::set_master(const std::string& name, const std::string& master) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put_u32(message.header, IFLA_MASTER, static_cast<uint32_t>(index(master)));
  return request(message.header, "set master of", name);
}

Result<> Rtnl::set_mtu(const std::string& name, int mtu) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put_u32(message.header, IFLA_MTU, static_cast<uint32_t>(mtu));
  return request(message.header, "set mtu of", name);
}

Result<> Rtnl::set_mac(const std::string& name, const std::string& mac) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put(message.header, IFLA_ADDRESS, 6, parse_mac(mac).bytes.data());
  return request(message.header, "set address of", name);
}

Result<> Rtnl::set_group(const std::string& name, uint32_t group) {
  Message message(RTM_NEWLINK);
  message.body<ifinfomsg>()->ifi_index = index(name);
  mnl_attr_put_u32(message.header, IFLA_GROUP, group);
  return request(message.header, "set group of", name);
}

Result<> Rtnl::set_port_flag(const std::string& name, uint16_t flag, std::string_view what) {
  Message message(RTM_SETLINK);
  auto* body = message.body<ifinfomsg>();
  body->ifi_family = AF_BRIDGE;
  body->ifi_index = index(name);
  nlattr* port = mnl_attr_nest_start(message.header, IFLA_PROTINFO | NLA_F_NESTED);
  mnl_attr_put_u8(message.header, flag, 1);
  mnl_attr_nest_end(message.header, port);
  return request(message.header, what, name);
}

Result<> Rtnl::set_isolated(const std::string& name) {
  return set_port_flag(name, IFLA_BRPORT_ISOLATED, "isolate port");
}

Result<> Rtnl::set_hairpin(const std::string& name) {
  return set_port_flag(name, IFLA_BRPORT_MODE, "enable hairpin mode on");
}

static void read_link_info(const nlattr* info, LinkInfo& link) {
  bool is_bridge_port = false;
  each_nested(info, [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    if (type == IFLA_INFO_KIND) link.kind = mnl_attr_get_str(a);
    if (type == IFLA_INFO_SLAVE_KIND) is_bridge_port = std::string_view(mnl_attr_get_str(a)) == "bridge";
    if (type != IFLA_INFO_SLAVE_DATA || !is_bridge_port) return;
    each_nested(a, [&](const nlattr* option) {
      if (mnl_attr_get_type(option) == IFLA_BRPORT_ISOLATED) link.is_isolated = mnl_attr_get_u8(option) != 0;
    });
  });
}

LinkInfo parse_link(const nlmsghdr* message) {
  LinkInfo out;
  out.index = static_cast<uint32_t>(static_cast<const ifinfomsg*>(mnl_nlmsg_get_payload(message))->ifi_index);
  each_attribute(message, sizeof(ifinfomsg), [&](const nlattr* a) {
    const int type = mnl_attr_get_type(a);
    if (type == IFLA_IFNAME) out.name = mnl_attr_get_str(a);
    if (type == IFLA_MASTER) out.master = mnl_attr_get_u32(a);
    if (type == IFLA_GROUP) out.group = mnl_attr_get_u32(a);
    if (type == IFLA_LINKINFO) read_link_info(a, out);
  });
  return out;
}

}  // namespace panal
